/** The recorder starts a cluster, so it is loaded only when a check has a chart. */
import type { recordChart } from './record.js'

export const loadRecorder = async (): Promise<typeof recordChart> => (await import('./record.js')).recordChart
