/** On threads, a node of the sim runtime records its containers in files, so that they outlive its kubelet. */
import { rm } from 'node:fs/promises'
import { machineFolderOf } from '../topology/topology.js'

/** Ends those of one node, or else of all. The kubelets must have stopped. */
export const endSimulatedContainers = (dataDir: string, node = ''): Promise<void> =>
  rm(machineFolderOf(dataDir, node), { recursive: true, force: true })
