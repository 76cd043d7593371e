/** Formats the result of a manifest check as SARIF 2.1.0, using the subset that GitHub code scanning reads. */
import { tally } from '../../../base/lists.js'
import type { ManifestResult, ManifestRule } from '../types.js'
import { nameOf } from './findings.js'
import { inconclusiveText, type PlacedFinding, placedFindings, type RepositoryReportOptions } from './placed.js'

const schema = 'https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json'

/** GitHub shows these as the titles of alerts. */
const titles: Readonly<Record<ManifestRule, string>> = {
  'sync-failed': 'Flux or Argo CD cannot build or sync an application',
  'helm-failed': 'Helm fails',
  refused: 'The API server refuses an object',
  'upgrade-refused': 'The API server refuses a change to an object',
  'duplicate-key': 'A manifest has a key twice',
  'never-ready': 'A workload never becomes ready',
  'broken-link': 'A reference leads nowhere, or a request is blocked',
  'webhook-lockout': 'An admission webhook refuses its own pods',
  'pod-churn': 'A node rejects or evicts every new pod',
  'no-recovery': 'A workload does not get its pods back',
  'rollout-stuck': 'A rollout never finishes',
  'shared-claim': 'Pods on two nodes use one ReadWriteOnce claim',
  'rollout-outage': 'A Service has no ready pod during a rollout',
  'drain-blocked': 'A disruption budget blocks a drain',
  'drain-outage': 'A Service has no ready pod during a drain',
  'node-outage': 'A Service has no ready pod when a node stops',
  'zone-outage': 'A Service has no ready pod when a zone stops',
  'selects-nothing': 'An object refers to a pod, port or workload that is not in the input',
  preemption: 'A workload preempts other pods',
  'bare-pod': 'A drain removes a pod that has no controller',
  'budget-broken': 'Fewer pods are ready than a disruption budget asks for',
  'replicas-conflict': 'Each apply undoes the work of an autoscaler',
  'autoscaler-conflict': 'Autoscalers work against each other',
  'autoscaler-inactive': 'An autoscaler targets a resource that its pods do not request',
  'scale-stuck': 'A workload cannot grow',
  'rollout-skew': 'Pods exceed a maxSkew after a rollout',
  'scale-skew': 'Pods exceed a maxSkew after scaling',
  'install-skew': 'Pods exceed a maxSkew from the start',
  'waits-for-node': 'A workload waits for a stopped node',
  'single-replica': 'A workload with one replica has no ready pod while that is replaced',
}

/** Formats the result of checkManifests() as a SARIF log with one run. */
export function manifestReportSarif(result: ManifestResult, options: RepositoryReportOptions): string {
  const placed = placedFindings(result, options)
  const rules = [...new Set(placed.map(({ finding }) => finding.rule))]
  const perLine = tally(placed.map(ruleAndLineOf))
  const hasBase = placed.some(({ finding }) => finding.isInBase)
  const results = placed.map((one) => ({
    ruleId: one.finding.rule,
    ruleIndex: rules.indexOf(one.finding.rule),
    level: levelOf(one),
    message: messageOf(one.text),
    locations: [locationOf(one)],
    partialFingerprints: fingerprintsOf(one, perLine.get(ruleAndLineOf(one)) === 1),
    ...(hasBase && { baselineState: one.finding.isInBase ? 'unchanged' : 'new' }),
  }))
  const driver = { name: 'Troupe', semanticVersion: result.troupeVersion, rules: rules.map(descriptorOf) }
  const run = { tool: { driver }, invocations: [invocationOf(result)], results }
  return `${JSON.stringify({ $schema: schema, version: '2.1.0', runs: [run] }, undefined, 2)}\n`
}

function descriptorOf(id: ManifestRule): object {
  const text = titles[id]
  const help = `The rule "${id}" of troupe check. See docs/reference/manifests.md. To accept a finding, list its id in the file of --accepted.`
  return { id, shortDescription: { text }, fullDescription: { text: `${text}.` }, help: { text: help } }
}

function levelOf({ finding, isNote }: PlacedFinding): string {
  if (isNote) return 'note'
  return finding.isInBase ? 'warning' : 'error'
}

/** Returns a SARIF message. It escapes square brackets, which SARIF reads as a link, and braces, which SARIF reads as a placeholder. */
const messageOf = (text: string): object => ({ text: text.replace(/[\\[\]]/g, '\\$&').replace(/[{}]/g, '$&$&') })

/** GitHub requires a physical location, so a finding without a file gets the root of the repository. */
function locationOf({ finding, place }: PlacedFinding): object {
  const uri = place?.path.split('/').map(encodeURIComponent).join('/') ?? '.'
  return {
    physicalLocation: { artifactLocation: { uri, uriBaseId: '%SRCROOT%' }, ...(place && { region: { startLine: place.line ?? 1 } }) },
    logicalLocations: [{ fullyQualifiedName: nameOf(finding.object), kind: 'resource' }],
  }
}

const ruleAndLineOf = ({ finding, place }: PlacedFinding): string => `${finding.rule} ${place?.line ?? 1} ${place?.path}`

/**
 * GitHub identifies an alert by its rule, file and `primaryLocationLineHash`. Its upload action computes that hash, and warns if the log
 * has a different value. So the finding's key is used as the hash in only two cases: the finding has no file, or it shares its rule and
 * line with another finding, which GitHub would merge with it.
 */
const fingerprintsOf = ({ key, place }: PlacedFinding, isAloneOnLine: boolean): object => ({
  'troupeFindingId/v1': key,
  ...(!(place && isAloneOnLine) && { primaryLocationLineHash: key }),
})

function invocationOf(result: ManifestResult): object {
  const isInconclusive = result.outcome === 'inconclusive'
  const note = (line: string): object => ({ level: 'note', message: messageOf(line) })
  const gaps = isInconclusive
    ? [{ level: 'error', message: messageOf(inconclusiveText(result)) }]
    : result.notChecked.map((line) => note(`Not checked: ${line}`))
  const accepted = result.findings.flatMap(({ id, accepted }) =>
    accepted === undefined ? [] : note(`Accepted: ${id} (${accepted.trim()})`),
  )
  const notifications = [...gaps, ...accepted]
  return { executionSuccessful: !isInconclusive, toolExecutionNotifications: notifications }
}
