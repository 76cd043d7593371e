/** Finds the applications whose result depends on a flag that the repository gives to Flux's controllers. */
import { isFluxObject } from '../../input/gitops.js'
import { valueAt } from '../../objects.js'
import { unsupportedFlags } from '../support/flux.js'
import type { Discovery } from './discovery.js'

export function findUnsupportedFlags({ applications, written }: Discovery): void {
  for (const [flag, fields] of Object.entries(unsupportedFlags)) {
    if (!written.mentions([flag])) continue
    for (const { declaration, unsupported } of applications)
      if (declaration && isFluxObject(declaration.object) && fields.some((field) => valueAt(declaration.object, 'spec', field)))
        unsupported.set(`Flux's ${flag.replace(/=$/, '')}`, declaration.object)
  }
}
