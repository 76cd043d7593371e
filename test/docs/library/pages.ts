/** The pages of the library reference, in docs/reference/library/. */

export interface Page {
  readonly file: string
  /** The entry points in which the names below are looked up. */
  readonly entries: readonly string[]
  /** The exported functions, classes and constants on the page. Every export must be on a page. */
  readonly values: readonly string[]
  /** The types that the page is about. Any other type goes to the page from whose values and types the fewest links lead to it. */
  readonly types: readonly string[]
}

/** A name that starts with a lower-case letter or with "new" is a value. */
function page(name: string, entry: string, names: string): Page {
  const all = names.split(/,\s*/)
  const isType = (one: string): boolean => /^[A-Z]/.test(one)
  return { file: `${name}.md`, entries: entry.split(' '), values: all.filter((one) => !isType(one)), types: all.filter(isType) }
}

const resources = `configMaps, cronJobs, daemonSets, deployments, endpointSlices, jobs, leases, namespaces, nodes, pods, replicaSets, secrets,
  serviceAccounts, services, statefulSets`

export const pages: readonly Page[] = [
  page('cluster', 'troupe', 'createCluster, new CodedError, Cluster, ClusterErrorCode, ResetDifference, BusyActor'),
  page('cluster-options', 'troupe', 'ClusterOptions'),
  page('client', 'troupe', 'ClusterClient, Unstructured'),
  page('clock', 'troupe', 'ClusterClock'),
  page('nodes', 'troupe troupe/join', 'joinCluster, leaveCluster, ClusterNodes, ClusterCloud, ClusterTokens, JoinedNode'),
  page('pods', 'troupe', 'ClusterPods'),
  page('webhooks', 'troupe', 'ClusterWebhooks'),
  page('store', 'troupe', 'createStore, ClusterStore, Store'),
  page('images', 'troupe', 'openImageStore, ImageStore'),
  page('federation', 'troupe', 'Federation'),
  page('connected-cluster', 'troupe', 'connectCluster, ConnectedCluster'),
  page('status', 'troupe', 'Status, ActorInfo, ActorCrash, ClusterEvent'),
  page('logs', 'troupe', 'ClusterLogs, JournalQuery, JournalEntry, LogRecord, TraceOptions, TraceRecording'),
  page('why', 'troupe', 'formatExplanation, Explanation, WhyOptions'),
  page('dashboard', 'troupe/dashboard', 'startDashboard, Dashboard'),
  page('node-test', 'troupe/node-test', 'useCluster, UseClusterOptions'),
  page('vitest', 'troupe/vitest troupe/pool', 'useCluster, export default'),
  page('jest', 'troupe/jest troupe/jest-environment troupe/jest-teardown', 'useCluster, export default'),
  page('chaos', 'troupe', 'ClusterChaos, InjectedFault, ClusterMonitor'),
  page('chaos-plans', 'troupe', 'PlanInput, Plan, FaultType, PodSelector'),
  page('chaos-results', 'troupe', 'ChaosResult, Assessment'),
  page('chaos-search', 'troupe', 'searchChaos, mergeChaosSearches, ChaosSearchOptions, ChaosSearchResult'),
  page('hunt', 'troupe/hunt', 'hunt, mergeHunts, textReport, htmlReport, junitReport, HuntOptions'),
  page('hunt-results', 'troupe/hunt', 'HuntResult, Finding'),
  page('hunt-points', 'troupe/hunt', 'HuntPlan, Point, PointResult'),
  page('manifests', 'troupe/sim', 'checkManifests, textReport, htmlReport, junitReport, ManifestResult'),
  page(
    'simulator',
    'troupe/sim',
    'simulateCluster, simulate, sweep, directed, exhaustive, SimulateClusterOptions, SimOptions, SimRun, RunResult',
  ),
  page('scenario', 'troupe/sim', 'OwnScenario, ScenarioContext, Invariant'),
  page('controller', 'troupe/sim', `resourceType, ${resources}, OwnController, Client, CachedReader`),
  page('scenario-context', 'troupe/sim', 'sleep, Clock, Random, Logger'),
  page('actors', 'troupe/actors', 'worker, supervisor, ActorContext, ActorRef, StableStorage'),
  page('system', 'troupe/actors', 'defineSystem, simulate, runOnThreads, sweep, check, System'),
  page(
    'labs',
    'troupe/labs',
    `defineLab, ask, castOnly, withDeadline, withShortTimeouts, requests, chosenRequests, outage, steer, runWithEchoes, runWithStragglers,
      runWithOldCopies, runWithRareCrashes, appendOnlyText, Lab, LabTest, SteeredRun`,
  ),
]
