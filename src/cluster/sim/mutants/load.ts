/** Selects the code that a simulation runs: the production modules, or their patched copy if the run has mutants. */
import { assert } from '../../../base/assert.js'
import { mutantOf } from './catalog.js'
import type * as production from './components.js'

export type Components = typeof production

/** Each set of mutants has its own module instances, so concurrent runs on one thread cannot affect each other. */
const instances = new Map<string, Promise<Components>>()

/**
 * Rejects with code 'InvalidOption' for an unknown name. Only the first call for a set of mutants waits for the real event loop, and
 * simulate() makes that call, so a scenario may call this with the mutants of its run.
 */
export function loadComponents(mutants: readonly string[] = []): Promise<Components> {
  const key = JSON.stringify([...new Set(mutants)].sort())
  const instance = instances.get(key) ?? load(mutants)
  instances.set(key, instance)
  return instance
}

async function load(mutants: readonly string[]): Promise<Components> {
  const components = mutants.length === 0 ? await import('./components.js') : await loadPatched(mutants)
  await components.preload()
  return components
}

async function loadPatched(mutants: readonly string[]): Promise<Components> {
  for (const name of mutants) mutantOf(name)
  const { broken, instantiate } = await import('./patched.mjs')
  for (const name of mutants) assert(broken[name] === undefined, `${broken[name]}`)
  return instantiate(new Set(mutants))
}
