/** The pod network's socket lies beside the runtime server's. The main thread and the node actors both derive its path here. */
export const networkSocketOf = (runtimeSocket: string): string => `${runtimeSocket}.net`
