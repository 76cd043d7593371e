/** Types of the module that test/build/mutants.mjs writes during the build. */
import type * as components from './components.js'

/** Creates a new instance of components.ts and of the patched modules, with the given mutants enabled. */
export function instantiate(enabledMutants: ReadonlySet<string>): typeof components

/** By mutant name, the reason why the build could not apply a patch. Always empty in a published package. */
export const broken: Readonly<Record<string, string>>
