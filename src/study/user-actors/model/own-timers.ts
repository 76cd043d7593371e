/** The sites of the timers that Troupe sets for an actor or a scenario. No report presents them as the user's. */
export const ownSites = { failedCall: 'failed call', scenario: 'scenario' } as const

export const isOwnSite = (site: string): boolean => site === ownSites.failedCall || site === ownSites.scenario
