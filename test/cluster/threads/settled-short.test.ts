/** cluster.settled() on a small cluster. It tries only one fault, because each waits for a time-out. */
import { silencingFaults, testSettled } from './settled-cases.js'

await testSettled(2, silencingFaults.slice(0, 1))
