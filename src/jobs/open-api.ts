/** Compiles the OpenAPI documents of the served built-in kinds in a job thread, so that the API server is not blocked. */
import { compileOpenApi } from '../api/openapi/compile.js'
import { builtinRegistry, type ServedApis } from '../api/registry.js'
import { asJob } from './job.js'

export const openApi = asJob(({ descriptions, ...apis }: ServedApis & { readonly descriptions: string }) =>
  compileOpenApi(builtinRegistry(apis), descriptions),
)
