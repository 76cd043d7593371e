/** An application is what one Flux or Argo CD object deploys. Each is checked by itself. */
import { join } from 'node:path'
import type { KubeObject } from '../../../api/meta/object.js'
import type { HelmRelease } from '../../../cluster/handle/drivers/helm.js'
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
  /** Set if Helm does not install the chart as it is. It turns the output of `helm template` into the objects to apply. */
  readonly read?: ((output: string, chart: string) => Promise<Manifest[]>) | undefined
}

export interface Content {
  /** The objects, apart from those of `charts`. */
  readonly manifests: readonly Manifest[]
  readonly charts?: readonly Chart[]
  /** The namespace of objects that name none. */
  readonly namespace: string
  /** Whether the deployer refuses a namespaced object that names none. The check then reports it, and goes on with `namespace`. */
  readonly requiresNamespaces?: boolean
  /** Whether a new revision deletes the objects that it lacks. */
  readonly prunes?: boolean
  /** Whether Argo CD applies it. */
  readonly isSynced?: boolean
}

export interface Application {
  /** Such as `helmrelease/media/plex`. For a root, it is the root's path. */
  readonly name: string
  /** The first application of its chain. That is a kustomization or a folder's files, which something outside the repository applies. */
  readonly root: string
  /** The object that declares it, and the application that has this object. A root has neither. */
  readonly declaration?: Manifest
  readonly parent?: Application
  /** The folders of the repository that it names. */
  readonly folders: string[]
  /** The files of the repository that its build read. */
  readonly files: Set<string>
  readonly guesses: Guesses
  /** The Secrets and ConfigMaps with values for its chart that the repository does not show. */
  readonly unknownValues: string[]
  readonly assumed: Assumptions
  /** Absent if it is excluded, or has a `problem`. */
  content?: Content
  problem?: string
  isExcluded?: boolean
}

export const newApplication = (fields: Pick<Application, 'name' | 'root'> & Partial<Application>): Application => ({
  ...{ folders: [], files: new Set<string>(), guesses: new Map(), unknownValues: [], assumed: new Assumptions() },
  ...fields,
})

/** What following one object needs. */
export interface Follower {
  readonly application: Application
  readonly tools: Tools
  /** Finds an object that another application deploys. `kind` has no group. */
  find(kind: string, namespace: string, name: string): KubeObject | undefined
  /** The objects of one kind that the applications of the same root deploy. */
  list(kind: string): KubeObject[]
  /** The checked repository if `url` is undefined or refers to it. Any other is downloaded. `path` is what the object wants from it. */
  repositoryAt(url: string | undefined, revision: string | undefined, path: string): Promise<Repository>
}

/** Returns the folder, and records that the application names it. */
export function folderIn(repository: Repository, path: string, { application }: Follower): string {
  const folder = join(repository.root, path).replace(/(?<=.)[/\\]$/, '')
  application.folders.push(folder)
  return repository.require(folder)
}
