/** Compiles the OpenAPI documents of the served built-in kinds in a job thread, so that the API server is not blocked. */
import type { ServedApis } from '../../kubernetes/api/registry.js'
import { asJob } from './job.js'

export const openApi = asJob(async ({ descriptions, ...apis }: ServedApis & { readonly descriptions: string }) => {
  // Imported on demand, so that a job thread that only runs simulations does not load these modules.
  const [{ compileOpenApi }, { builtinRegistry }] = await Promise.all([
    import('../../kubernetes/api/openapi/compile.js'),
    import('../../kubernetes/api/registry.js'),
  ])
  return compileOpenApi(builtinRegistry(apis), descriptions)
})
