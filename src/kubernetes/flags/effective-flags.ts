/** Lists a component's effective flag values for /flagz, formatted as upstream's flag library does. */
import type { Component, FlagType } from './flag.js'

/** Takes the flags as the user gave them. A default that is a description of several words, and not a value, is shown as empty. */
export function effectiveFlags({ acts, agrees }: Component, given: Readonly<Record<string, unknown>>): Record<string, string> {
  const supportedValues = Object.entries(acts).map(([name, { form, standard }]) => {
    const value = given[name]
    return [name, formatAs(form, value === undefined ? (/\s/.test(standard) ? '' : standard) : plain(value))]
  })
  const fixedValues = Object.entries(agrees).map(([name, { value }]) => [name, value])
  return Object.fromEntries([...supportedValues, ...fixedValues].sort(([a = ''], [b = '']) => (a < b ? -1 : 1)))
}

function formatAs(form: FlagType, value: string): string {
  return form === 'list' || form === 'repeated' ? `[${value}]` : value
}

function plain(value: unknown): string {
  if (Array.isArray(value)) return value.join(',')
  if (value === null || typeof value !== 'object') return String(value)
  return Object.entries(value)
    .map(([key, one]) => `${key}=${one}`)
    .join(',')
}
