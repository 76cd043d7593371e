/** Entry of the job pool. Each export is a stateless, CPU-bound job. */

export { simulate } from '../src/library/tasks/drivers/simulate.js'
export { openApi } from '../src/library/tasks/open-api.js'
