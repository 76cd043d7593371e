/** How a check treats the fields of Argo CD's objects. */
import type { Classification } from './classification.js'

export const argoKinds: Readonly<Record<string, Classification>> = {}
