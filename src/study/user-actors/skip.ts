/** Leaves out some of a scenario's faults, so that shrinking can find the ones that matter. */
import type { System } from './types.js'

const faultMethods = ['kill', 'restart', 'pause', 'partition', 'delay', 'drop', 'duplicate'] as const

/** Faults are numbered from 1 in the order of the scenario's calls. */
export function skipping(system: System, skip: readonly number[], onFault?: (description: string, method: string) => void): System {
  let count = 0
  const wrap =
    (method: (typeof faultMethods)[number]) =>
    async (...args: unknown[]): Promise<unknown> => {
      onFault?.(`${method}(${args.join('; ')})`, method)
      if (!skip.includes(++count)) return (system[method] as (...args: unknown[]) => unknown)(...args)
      return method === 'kill' || method === 'restart' ? undefined : async () => {}
    }
  return { ...system, ...Object.fromEntries(faultMethods.map((method) => [method, wrap(method)])) }
}
