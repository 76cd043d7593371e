/** Evaluates CEL device selectors, with an LRU cache of compiled expressions. */
import { type DeviceExpression, deviceExpression } from '../cel/device.js'
import { CelError } from '../cel/values.js'
import type { Device, DeviceSelector } from '../types/resource-v1.js'

const compiledMax = 100

export interface DeviceSelectors {
  /** Reports whether all selectors match the device, or returns the first error. */
  choose(selectors: readonly DeviceSelector[], driver: string, device: Device): boolean | { readonly error: string }
}

export function createDeviceSelectors(): DeviceSelectors {
  const compiled = new Map<string, DeviceExpression>()
  const expressionOf = (text: string): DeviceExpression => {
    const expression = compiled.get(text) ?? deviceExpression(text)
    compiled.delete(text)
    compiled.set(text, expression)
    const [oldest] = compiled.size > compiledMax ? compiled.keys() : []
    if (oldest !== undefined) compiled.delete(oldest)
    return expression
  }
  return {
    choose(selectors, driver, device) {
      for (const [i, { cel }] of selectors.entries()) {
        const expression = expressionOf(cel?.expression ?? '')
        if ('error' in expression) return { error: `selector #${i}: CEL compile error: ${expression.error}` }
        const matches = expression.matches(driver, device)
        if (matches instanceof CelError) return { error: `selector #${i}: CEL runtime error: ${matches.message}` }
        if (!matches) return false
      }
      return true
    },
  }
}
