/** An application is what one Flux or Argo CD object deploys. Each is checked by itself. */
import { join } from 'node:path'
import type { HelmRelease } from '../../../../cluster/threads/handle/drivers/helm.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { Assumptions } from '../../input/assumptions.js'
import type { Manifest } from '../../types.js'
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
  /** What the application deploys. Absent if the application is excluded, or has a `problem`. */
  content?: Content
  /** Why the application could not be built. */
  problem?: string
  isExcluded?: boolean
}

export const newApplication = (fields: Pick<Application, 'name' | 'root'> & Partial<Application>): Application => ({
  ...{ folders: [], files: new Set<string>(), guesses: new Map(), unknownValues: [], assumed: new Assumptions() },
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
  /**
   * Returns the checked repository if `url` is undefined or refers to it, and otherwise downloads `url`. `path` is the path that the object
   * needs, which helps to recognize the checked repository.
   */
  repositoryAt(url: string | undefined, revision: string | undefined, path: string): Promise<Repository>
}

/** Returns the folder, and records that the application names it. */
export function folderIn(repository: Repository, path: string, { application }: Follower): string {
  const folder = join(repository.root, path).replace(/(?<=.)[/\\]$/, '')
  application.folders.push(folder)
  return repository.require(folder)
}
