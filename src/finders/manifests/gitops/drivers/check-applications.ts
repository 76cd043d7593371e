/** Checks the applications of a repository side by side. With a base revision, it checks only those that differ from it. */
import { availableParallelism } from 'node:os'
import { CodedError, messageOf } from '../../../../base/errors.js'
import { createLimiter } from '../../../../base/limiter.js'
import { tally } from '../../../../base/lists.js'
import { count, some } from '../../../../faults/verdicts/report/parts.js'
import { isDns1123Label } from '../../../../kubernetes/api/validation/names.js'
import { deployerOf, isDeployer } from '../../input/gitops.js'
import { isKind, isWorkload } from '../../objects.js'
import type { AcceptedManifestFinding, ManifestFinding, ManifestResult } from '../../types.js'
import { type Check, checkChange, ignoreInput, isAboutInput } from '../change.js'
import type { CheckedApplication } from '../combine.js'
import { isDeclaration } from '../dependencies.js'
import { SyncFailure } from '../fields.js'
import type { Application } from './application.js'
import { applicationName, type Discovery, plainRoot } from './discovery.js'
import { findUnsupportedFlags } from './flux-flags.js'
import { findBrokenReferences } from './flux-references.js'
import type { Locations } from './locations.js'
import { absentNamespaces } from './namespaces.js'
import { pairRevisions } from './pairs.js'
import type { Tools } from './tools.js'
import { failedVerdict, movedSourceVerdict, racyPruningVerdict, unsupportedVerdict } from './unchecked.js'
import { Units } from './unit.js'
import { changeOf, type Recorder } from './unit-change.js'

export interface ApplicationsCheck extends Recorder {
  readonly current: Discovery
  readonly previous: Discovery | undefined
  /** True if the caller checks the input's own manifests, so that only the applications that they declare are checked here. */
  readonly skipsPlain: boolean
  readonly tools: Tools
  readonly locations: Locations
  /** The names of the applications to check. Default: all. */
  readonly selected: readonly string[] | undefined
  readonly accepted: readonly AcceptedManifestFinding[]
  readonly nameOf: (option: string) => string
  /** Returns the function that checks one application. `namespace` is the default for objects that name none. */
  readonly checkIn: (namespace: string, hasWorkloads: boolean, application: string) => Check
  readonly onProgress: ((message: string) => void) | undefined
}

/** The applications to report. It leaves out a root that only declares other applications, because it has nothing of its own to check. */
const listed = ({ applications }: Discovery): Application[] =>
  applications.filter(
    ({ declaration, content, problem }) =>
      declaration || problem || content?.manifests.some(({ object }) => !isDeclaration(object) && !isKind(object, 'Node')),
  )

/** Chooses display names. If several roots (usually clusters) have an application with the same name, each gets its root as a prefix. */
function namesOf(applications: readonly Application[]): Map<Application, string> {
  const uses = tally(applications.map(({ name }) => name))
  return new Map(applications.map((one) => [one, uses.get(one.name) === 1 ? one.name : `${one.root}:${one.name}`]))
}

export async function checkApplications(settings: ApplicationsCheck): Promise<CheckedApplication[]> {
  const { current, previous, tools, locations, selected, onProgress } = settings
  for (const discovery of previous ? [current, previous] : [current]) findUnsupportedFlags(discovery)
  if (previous) findBrokenReferences(previous)
  findBrokenReferences(current, previous)
  const toCheck = (all: Discovery): Application[] => listed(all).filter(({ name }) => !settings.skipsPlain || name !== plainRoot)
  const now = toCheck(current)
  const before = previous ? toCheck(previous) : []
  const earlierOf = pairRevisions(now, before, { now: current.applications, before: previous?.applications ?? [] })
  const names = namesOf(now)
  const isNamed = (one: Application, name: string): boolean => name === one.name || name === names.get(one)
  const unknown = selected?.find((name) => !now.some((one) => isNamed(one, name)))
  if (unknown !== undefined) {
    const problem = `there is no application "${unknown}". There are ${some([...names.values()])}`
    throw new CodedError('InvalidOption', `Cannot use ${settings.nameOf('applications')}: ${problem}`, {
      details: { option: 'applications' },
    })
  }
  const units = new Units(current, tools)
  const oldUnits = previous && new Units(previous, tools)
  const limited = createLimiter(availableParallelism())
  const lent = new Set<string>()
  let finished = 0

  async function isUnchanged(one: Application, old: Application | undefined): Promise<boolean> {
    if (!old || !oldUnits) return false
    // If an ApplicationSet's generators failed, it is unknown which files it uses, so it cannot be shown to be unchanged.
    if (!one.content && one.declaration?.object.kind === 'ApplicationSet') return false
    if (!one.content || !old.content) return units.problemDigest(one) === oldUnits.problemDigest(old)
    if (one.problem !== old.problem || units.ownDigest(one) !== oldUnits.ownDigest(old)) return false
    if (units.surroundingsDigest(one) === oldUnits.surroundingsDigest(old)) return true
    const digests = await Promise.allSettled([units.dependenciesDigest(one), oldUnits.dependenciesDigest(old)])
    const [a, b] = digests.map((digest) => (digest.status === 'fulfilled' ? digest.value : undefined))
    return a !== undefined && a === b
  }

  const reasonOf = (error: unknown): string => tools.workspace.withoutPaths(messageOf(error))

  async function problemInBase(old: Application | undefined): Promise<string | undefined> {
    return old?.problem ?? (old?.content && oldUnits?.of(old).then(() => undefined, reasonOf))
  }

  async function checkOne(one: Application, old: Application | undefined): Promise<CheckedApplication[]> {
    const name = names.get(one) ?? one.name
    const location = locations.of(one)
    const head = { name, ...(location && { location }) }
    if (one.isExcluded || (selected && !selected.some((given) => isNamed(one, given)))) return [{ ...head, status: 'excluded' }]
    const moved = old && movedSourceVerdict(one, old)
    if (moved) return [{ ...head, ...moved }]
    if (await isUnchanged(one, old)) return [{ ...head, status: 'unchanged' }]
    const notBuilt = async (reason: string, failure: unknown): Promise<CheckedApplication[]> => {
      const unsupported = unsupportedVerdict(one)
      if (!(failure instanceof SyncFailure)) return [{ ...head, status: 'left-out', reason }]
      const failed = { name, application: one, failure, reason, baseReason: await problemInBase(old) }
      return [{ ...head, ...(unsupported ?? failedVerdict(failed, locations, settings.accepted)) }]
    }
    if (one.problem !== undefined || !one.content) return notBuilt(one.problem ?? '', one.failure)
    try {
      tools.signal?.throwIfAborted()
      const { namespace } = one.content
      if (isDns1123Label(namespace).length > 0) throw new SyncFailure(`its namespace "${namespace}" is not a valid name`)
      const unit = await units.of(one)
      const unsupported = unsupportedVerdict(one, unit)
      if (unsupported) return [{ ...head, ...unsupported }]
      for (const { object } of unit.dependencies) lent.add(`${object.kind}/${object.metadata.namespace}/${object.metadata.name}`)
      const earlier = old?.content && oldUnits && { application: old, unit: () => oldUnits.of(old) }
      const base = previous && { discovery: previous, unit: await earlier?.unit().catch(ignoreInput) }
      const racy = old && base?.unit && racyPruningVerdict(one, unit, old, base.unit)
      if (racy) return [{ ...head, ...racy }]
      const absent = one.declaration && absentNamespaces(one, { discovery: current, unit }, base)
      const change = await changeOf({ application: one, unit: async () => unit, absentNamespaces: absent }, earlier, settings)
      const result = await checkChange(
        change,
        settings.checkIn(namespace, unit.release !== undefined || unit.objects.some(isWorkload), name),
      )
      // An application's `charts` are rendered only after discovery has ended, so the applications that they declare are reported as left
      // out.
      const late = unit.objects.filter((object) => isDeployer(object) && object.kind !== 'FluxInstance')
      const unfollowed = late.filter(
        (object) => !current.applications.some(({ name }) => name === applicationName(object)) && one.content?.charts?.length,
      )
      // A chart that uses `lookup` may render nothing, and still install objects.
      const isEmpty = one.declaration && !one.content.mayBeEmpty && unit.objects.length === 0 && !(unit.release && result.objects?.length)
      const status = isEmpty && result.outcome !== 'failed' ? emptyStatus : statusOf(result)
      const { trigger } = one.content
      const isNotDeployed = status.status === 'passed' && trigger !== undefined && trigger === old?.content?.trigger
      const isNewChart = one.content.charts?.[0]?.digest !== old?.content?.charts?.[0]?.digest
      if (isNotDeployed && isNewChart) {
        const notChecked = [staleChart, ...result.notChecked]
        return [{ ...head, status: 'unchanged', result: located({ ...result, notChecked }, name, one, settings) }]
      }
      return [
        { ...head, ...status, ...(result.objects && { objects: result.objects }), result: located(result, name, one, settings) },
        ...unfollowed.map((object): CheckedApplication => {
          const reason = `the chart of ${name} declares it, and a check does not follow ${deployerOf(object)} from there`
          return { ...head, name: applicationName(object), status: 'left-out', reason }
        }),
      ]
    } catch (error) {
      tools.signal?.throwIfAborted()
      if (!isAboutInput(error)) throw error
      return notBuilt(reasonOf(error), error)
    }
  }

  onProgress?.(`Found ${count(now.length, 'application')}`)
  const failures: unknown[] = []
  const checked = await Promise.all(
    now.map((one) =>
      limited(async () => {
        // After an error, the running checks must still end before their files are deleted.
        const outcome =
          failures.length > 0 ? [] : await checkOne(one, earlierOf.get(one)).catch((error: unknown) => void failures.push(error))
        const [{ name, status } = { name: '', status: 'excluded' }] = outcome ?? []
        if (++finished && status !== 'unchanged' && status !== 'excluded') onProgress?.(`${finished} of ${now.length}: ${name}: ${status}`)
        return outcome ?? []
      }),
    ),
  )
  if (failures.length > 0) throw failures[0]
  const continued = new Set(earlierOf.values())
  const removed = before.filter((old) => !continued.has(old) && !old.isExcluded && !selected)
  // Drop the note that a budget or Service selects nothing, if another application took it as a dependency for its own pods.
  const isExplained = ({ rule, object, field }: ManifestFinding): boolean =>
    rule === 'selects-nothing' && !field.startsWith('spec.ports') && lent.has(`${object.kind}/${object.namespace}/${object.name}`)
  const explained = (one: CheckedApplication): CheckedApplication =>
    one.result ? { ...one, result: { ...one.result, notes: one.result.notes.filter((note) => !isExplained(note)) } } : one
  return [...checked.flat().map(explained), ...removed.map(({ name }): CheckedApplication => ({ name, status: 'removed' }))]
}

const staleChart = 'Flux does not deploy the change to the chart: raise the version in its Chart.yaml, or set reconcileStrategy to Revision'
const emptyStatus = { status: 'inconclusive', reason: 'it builds to no objects' } as const

export const statusOf = ({ outcome, notChecked }: ManifestResult): Pick<CheckedApplication, 'status' | 'reason'> =>
  outcome === 'inconclusive' ? { status: outcome, reason: notChecked[0] ?? '' } : { status: outcome }

function located(result: ManifestResult, name: string, application: Application, { locations, tools }: ApplicationsCheck): ManifestResult {
  const inOwnFile = (finding: ManifestFinding): ManifestFinding => ({
    ...finding,
    message: tools.workspace.withoutPaths(finding.message),
    application: name,
    location: locations.ofFinding(finding.location, finding.field, application),
  })
  const notChecked = result.notChecked.map((line) => tools.workspace.withoutPaths(line))
  return { ...result, notChecked, findings: result.findings.map(inOwnFile), notes: result.notes.map(inOwnFile) }
}
