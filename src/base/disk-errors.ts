/** How an injected disk failure is worded. `expectedCrashes` selects crashes by their message, so scenarios use these too. */
export const diskErrorText = { full: 'no space is left', failed: 'input/output error' } as const
