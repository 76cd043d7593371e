/** An application is what one Flux or Argo CD object deploys. Each is checked by itself. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { HelmRelease } from '../../../../cluster/threads/handle/drivers/helm.js'
import { describeObject } from '../../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { Assumptions } from '../../input/assumptions.js'
import type { Skipped } from '../../input/remarks.js'
import type { PolicyOf } from '../../input/sync-policy.js'
import type { FieldPath, Manifest } from '../../types.js'
import { cannotFollow, placedAt, type SyncFailure } from '../fields.js'
import { unsupportedFieldsOf } from '../support/kinds.js'
import type { Guesses } from '../variables.js'
import type { Repository } from './repository.js'
import type { Tools } from './tools.js'

/** A chart with its values. It is downloaded and rendered only if its application is checked. */
export interface Chart {
  /** Changes whenever the chart or its values do. */
  readonly digest: string
  /** The chart's name. */
  readonly name: string
  release(): Promise<HelmRelease>
  /**
   * Set if the chart is rendered and applied instead of installed by Helm. Converts the output of `helm template` to the objects to apply.
   */
  readonly read?: ((output: string, chart: string) => Promise<Manifest[]>) | undefined
}

export interface Content {
  /** The objects, apart from those of `charts`. */
  readonly manifests: readonly Manifest[]
  readonly charts?: readonly Chart[]
  /** The namespace of objects that name none. */
  readonly namespace: string
  /**
   * Whether Flux or Argo CD refuses a namespaced object without a namespace. The check reports such an object, and then uses `namespace`.
   */
  readonly requiresNamespaces?: boolean
  /** Whether a new revision deletes the objects that it lacks. */
  readonly prunes?: boolean
  /** Whether Argo CD applies the objects. */
  readonly isSynced?: boolean
  /** Whether Flux or Argo CD creates `namespace` if it is missing. */
  readonly createsNamespace?: boolean
  /** Whether it is no surprise if there are no objects, as when the user has excluded them. */
  readonly mayBeEmpty?: boolean
  /** It is also given the objects of the base revision. Default: server-side apply, and nothing is kept from pruning. */
  readonly policyOf?: PolicyOf
  /** Gets all the objects, with their namespaces filled in, when the charts have been rendered. It may throw a SyncFailure. */
  readonly verify?: (manifests: readonly Manifest[]) => void
  /** Plain data that changes whenever `policyOf` does, or anything else that decides the outcome and is not in the objects. */
  readonly settings?: unknown
  /** A change to one of these makes Flux replace the release instead of upgrading it. */
  readonly identity?: Readonly<Record<string, string | undefined>>
  /** If this is set and stays the same, Flux does not deploy a change to the chart. */
  readonly trigger?: string | undefined
  /** Whether Flux waits until every claim is bound, and no other application could bind one. */
  readonly waitsForClaims?: boolean
  /** What is in the files, and is not applied. */
  readonly skipped?: readonly Skipped[]
}

export interface Application {
  /** Such as `helmrelease/media/plex`. For a root, it is the root's path. */
  readonly name: string
  /**
   * The name of the root application from which this one descends. A root is a kustomization, or the files of a folder, that something
   * outside the repository applies.
   */
  readonly root: string
  /**
   * The Flux or Argo CD object that declares this application. `parent` is the application that deploys that object. A root has neither.
   */
  readonly declaration?: Manifest
  readonly parent?: Application
  /** The folders of the repository that the application refers to. */
  readonly folders: string[]
  /** The files of the repository that its build read. */
  readonly files: Set<string>
  readonly guesses: Guesses
  /** The Secrets and ConfigMaps that hold values for the chart, but that are encrypted or missing from the repository. */
  readonly unknownValues: string[]
  readonly assumed: Assumptions
  /** What the application deploys. Absent if the application is excluded, or its `problem` prevents the build. */
  content?: Content
  /** Why the application could not be built. */
  problem?: string
  /** Set if the `problem` is in the repository's own files. */
  failure?: SyncFailure
  /** The fields that the check does not model, each with the object that has it. Add to it with requireSupport(). */
  readonly unsupported: Map<string, KubeObject>
  isExcluded?: boolean
}

export const newApplication = (fields: Pick<Application, 'name' | 'root'> & Partial<Application>): Application => ({
  ...{ folders: [], files: new Set<string>(), guesses: new Map(), unknownValues: [], assumed: new Assumptions() },
  unsupported: new Map(),
  ...fields,
})

/** The context for following a Flux or Argo CD object, which means building the content that the object deploys. */
export interface Follower {
  readonly application: Application
  readonly tools: Tools
  /** Finds an object that another application deploys. `kind` has no group. */
  find(kind: string, namespace: string, name: string): KubeObject | undefined
  /** The objects of one kind that the applications of the same root deploy. */
  list(kind: string): KubeObject[]
  /** The objects of one kind in the repository's files, whether or not anything deploys them. */
  listWritten(kind: string): KubeObject[]
  /** Whether one YAML file of the repository, or one ConfigMap of the input, has all these texts. */
  readonly mentions: (...texts: string[]) => boolean
  /**
   * Returns the checked repository if `url` is undefined or refers to it, and otherwise downloads `url`. `path` is the path that the object
   * needs, which helps to recognize the checked repository.
   */
  repositoryAt(url: string | undefined, revision: string | undefined, path: string): Promise<Repository>
}

/** Returns the folder, and records that the application names it. `field` is where its declaration does. */
export function folderIn(repository: Repository, path: string, { application }: Follower, field: FieldPath = ['spec', 'path']): string {
  const folder = join(repository.root, path).replace(/(?<=.)[/\\]$/, '')
  application.folders.push(folder)
  const isSourceAssumed = application.assumed.all.some(({ filter }) => filter === 'own-source')
  if (isSourceAssumed && !existsSync(folder)) throw cannotFollow(`"${repository.nameOf(folder)}" does not exist in the checked files`)
  return placedAt(
    () => ({ field }),
    () => repository.require(folder),
  )
}

/** Records a failure without ending the build, so that the applications below this one are still found. The first failure counts. */
export function addFailure(application: Application, failure: SyncFailure): void {
  if (application.failure) return
  application.failure = failure
  application.problem = failure.message
}

/** Records the unsupported and unknown fields of an object that decides what the application deploys, such as its source. */
export function requireSupport(object: KubeObject, application: Application): void {
  const owner = object.kind === application.declaration?.object.kind ? '' : ` of ${describeObject(object)}`
  for (const field of unsupportedFieldsOf(object)) application.unsupported.set(field + owner, object)
}

/** The guessed values of an application and of its ancestors, because a parent's guess can end up in the application's objects. */
export const guessesOf = (application: Application | undefined): [string, string][] =>
  application ? [...application.guesses, ...guessesOf(application.parent)] : []
