/** The places in a node's directory that pods see at a real node's paths. */

export const kubeletPath = '/var/lib/kubelet'
export const podLogsPath = '/var/log/pods'
export const logLinksPath = '/var/log/containers'

export const podLogsOf = (directory: string): string => `${directory}/logs`
export const logLinksOf = (directory: string): string => `${directory}/log-links`
/** Holds, under their full paths, the hostPaths that cannot be created on the host. */
export const ownRootOf = (directory: string): string => `${directory}/root`
