/** The version in package.json. It is a constant because results also carry it in the simulator and in a browser, which read no files. */
export const troupeVersion: string = '0.6.0'

/** Names the release that produced a result or a trace. Version 0.1.0 did not record itself. */
export const producerOf = (result: { readonly troupeVersion?: string }): string => `Troupe ${result.troupeVersion ?? '0.1.0'}`
