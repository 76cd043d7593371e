/** How each outcome of a run or a check is shown. */
export const outcomes = {
  passed: { tone: 'ok', runTitle: 'This run passed', checkTitle: 'No bug found' },
  failed: { tone: 'bad', runTitle: 'This run failed', checkTitle: 'Found a bug' },
  inconclusive: { tone: 'warn', runTitle: 'This run is inconclusive', checkTitle: 'Inconclusive' },
} as const
