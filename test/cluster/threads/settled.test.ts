/** cluster.settled() with so many nodes that they share a thread. */
import { silencingFaults, testSettled } from './settled-cases.js'

await testSettled(30, silencingFaults)
