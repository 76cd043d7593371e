/** Fills in the options that a kubebuilder project can supply. What the user gave always wins. */

import type { ManifestSource } from '../../../cluster/config/manifest-source.js'
import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'
import { isCustom } from '../../../faults/verdicts/custom-resources.js'
import { readSampleObjects } from '../explore/sample.js'
import { runsInPods } from '../operator/options.js'
import { operatorContainer } from '../operator/pod-template.js'
import { invalidOption, type Settings } from '../options.js'
import type { Files } from '../ports.js'
import { hasSpec, rankSamples, type SampleFile, withDependencies } from './samples.js'

export interface Project {
  readonly crdFolder: string
  readonly crds: readonly Unstructured[]
  readonly sampleFolder: string
  readonly samples: readonly SampleFile[]
  /** The errors of the files that were skipped. */
  readonly skipped: readonly string[]
  /** The kinds that have a controller. */
  readonly controlled: readonly string[]
  readonly hasWebhooks: boolean
  /** The objects in config/manager. */
  readonly manager: readonly Unstructured[]
  /** The names of the variables that the operator inherits. */
  readonly inherited: readonly string[]
}

export interface Choice {
  readonly settings: Settings
  /** What was chosen, and what that leaves untested. */
  readonly notes: readonly string[]
}

const initialNamespaces = ['default', 'kube-system', 'kube-public', 'kube-node-lease']
const distinct = (words: readonly string[]): string[] => [...new Set(words)]
const refOf = ({ kind, metadata }: Unstructured): string => `${kind.toLowerCase()}/${metadata.name}`

export async function chooseFrom(project: Project, given: Settings, files: Files): Promise<Choice> {
  const notes: string[] = []
  const manifests: unknown[] = [given.manifests ?? []].flat()
  const givenObjects = await readSampleObjects(given.sample ?? [], files)
  const isBuiltIn = givenObjects.length > 0 && !givenObjects.some(isCustom)
  if (manifests.length === 0 && !runsInPods(given) && !(isBuiltIn && project.crds.length === 0)) {
    if (project.crds.length === 0) throw invalidOption(`${project.crdFolder} has no CRD. Run "make manifests", or pass --manifests`)
    manifests.push(...project.crds)
    notes.push(`CRDs: ${project.crds.length} from ${project.crdFolder}.`)
  }
  const needsSample = given.sample === undefined && (given.workload === undefined || given.explore)
  const sample = needsSample ? chooseSample(project, notes) : undefined
  const objects = sample ?? givenObjects
  const namespaces = distinct(objects.flatMap(({ metadata }) => metadata.namespace ?? [])).filter(
    (name) => !initialNamespaces.includes(name),
  )
  const defined = namespaces.length > 0 ? (await files.readManifests(manifests as ManifestSource)).map(refOf) : []
  for (const name of namespaces.filter((one) => !defined.includes(`namespace/${one}`))) {
    manifests.push({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })
    notes.push(`Namespace: ${name} is created for the sample.`)
  }
  const env = runsInPods(given) ? undefined : chooseEnv(project, given, objects.at(-1)?.metadata.namespace ?? 'default', notes)
  const projectDeployment = project.manager.find((one) => one.kind === 'Deployment' && one.spec?.selector && operatorContainer(one))
  return {
    settings: {
      ...given,
      manifests: manifests as ManifestSource,
      ...(sample && { sample }),
      ...(env && { env }),
      ...(projectDeployment && { projectDeployment }),
    },
    notes: [...notes, ...project.skipped.map((problem) => `Skipped: ${problem}`)],
  }
}

function chooseSample({ samples, crds, controlled, sampleFolder, crdFolder, skipped }: Project, notes: string[]): Unstructured[] {
  const ranked = rankSamples(samples, crds, controlled)
  const [best] = ranked
  if (!best)
    throw invalidOption(
      [`${sampleFolder} has no object that a CRD in ${crdFolder} serves. Pass --sample or --workload`, ...skipped].join('\n'),
    )
  const objects = withDependencies(best, ranked, samples)
  const others = objects.slice(0, -1).map(refOf).join(', ')
  const choice = ranked.length > 1 ? ` It is one of ${ranked.length}; choose another with --sample.` : ''
  notes.push(`Sample: ${refOf(best.object)} from ${best.file.path}${others && `, with ${others}`}.${choice}`)
  if (!hasSpec(best.object)) notes.push("The sample's spec is empty. Fill it in if the operator needs more than the defaults.")
  const untested = distinct(ranked.map(({ object }) => object.kind)).filter((kind) => kind !== best.object.kind)
  if (untested.length > 0) notes.push(`Kinds that need a hunt with their own --sample: ${untested.join(', ')}.`)
  return objects
}

/** The manager's Deployment as if it ran in the sample's namespace. */
function chooseEnv(
  { manager, inherited, hasWebhooks }: Project,
  given: Settings,
  namespace: string,
  notes: string[],
): Record<string, string> {
  const isUnset = (name: string): boolean => !inherited.includes(name) && given.env?.[name] === undefined
  const containers: Unstructured[] = manager.find(({ kind }) => kind === 'Deployment')?.spec?.template?.spec?.containers ?? []
  const env: Record<string, string> = {}
  for (const { name, value = '', valueFrom } of (containers.find((one) => one.name === 'manager') ?? containers[0])?.env ?? []) {
    if (!isUnset(name) || name === 'ENABLE_WEBHOOKS') continue
    if (valueFrom?.fieldRef?.fieldPath === 'metadata.namespace') env[name] = namespace
    else if (!valueFrom && !/\$[({]/.test(value)) env[name] = String(value ?? '')
  }
  const names = Object.keys(env).map((name) => (env[name] === namespace ? `${name}=${namespace}` : name))
  if (names.length > 0) notes.push(`Environment: ${names.join(', ')}, from the Deployment in config/manager.`)
  if (hasWebhooks && isUnset('ENABLE_WEBHOOKS')) {
    env['ENABLE_WEBHOOKS'] = 'false'
    notes.push('Webhooks: turned off with ENABLE_WEBHOOKS=false. To test them, use --chart or --deployment.')
  }
  return { ...env, ...given.env }
}
