/** Entry of the job pool. Each export is a stateless, CPU-bound job. */
export { openApi } from '../src/jobs/open-api.js'
export { simulate } from '../src/jobs/simulate.js'
