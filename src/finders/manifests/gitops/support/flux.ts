/** How a check treats the fields of Flux's objects. */
import type { Classification } from './classification.js'

export const fluxKinds: Readonly<Record<string, Classification>> = {}
