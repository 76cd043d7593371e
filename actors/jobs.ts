/** Entry of the job pool. Each export is a stateless, CPU-bound job. */

export { simulate } from '../src/thread-tasks/drivers/simulate.js'
export { openApi } from '../src/thread-tasks/open-api.js'
