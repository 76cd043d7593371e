/** The pages that load on demand. They share their controls, so they are one chunk. */
export { ClusterPage as cluster } from '../cluster/page.js'
export { RaftPage as raft } from './demos/raft.js'
export { SupervisionPage as supervision } from './demos/supervision.js'
