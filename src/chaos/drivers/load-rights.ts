/** The API server's `chaosRights` port. Most clusters never need the plan parser there, so it is loaded on first use. */
import type { RequiredRights } from '../../api/chaos-rights.js'

export const loadChaosRights = async (): Promise<RequiredRights> => (await import('../resources/rights.js')).requiredRights
