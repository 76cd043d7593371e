/** The API server's `chaosRights` port. Most clusters never need the plan parser there, so it is loaded on first use. */
import type { ChaosParser } from '../../kubernetes/api/chaos-rights.js'

export async function loadChaosRights(): Promise<ChaosParser> {
  const { requiredRights } = await import('../resources/rights.js')
  const { checkWrittenObject } = await import('../resources/experiment.js')
  return { requiredRights, checkWrittenObject }
}
