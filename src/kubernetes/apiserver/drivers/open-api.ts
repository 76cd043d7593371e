/** Compiles the OpenAPI documents on a worker thread at the first request. The caller caches the result. */
import type { CompiledOpenApi } from '../../api/openapi/compile.js'
import type { ServedApis } from '../../api/registry.js'
import { readDescriptions } from './descriptions.js'

/** `jobs` is the job pool's entry module, and `descriptions` the compressed field descriptions. */
export function openApiFromPool({
  jobs,
  descriptions,
}: {
  readonly jobs: URL
  readonly descriptions: URL
}): (apis: ServedApis) => Promise<CompiledOpenApi> {
  return async ({ apisOn, apisOff, kubernetesVersion, gatesOff }) => {
    // Imported lazily, because most clusters never need it and it would slow down every start.
    const { createJobPool } = await import('../../../base/platform/job-pool.js')
    const pool = createJobPool({ entry: jobs, threadsMax: 1 })
    try {
      return await pool.run<CompiledOpenApi>('openApi', {
        descriptions: await readDescriptions(descriptions),
        apisOn,
        apisOff,
        kubernetesVersion,
        gatesOff,
      })
    } finally {
      await pool.close()
    }
  }
}
