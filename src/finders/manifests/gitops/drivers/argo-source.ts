/** One source of an Argo CD Application, with its options as the repo server gets them. */
import { join } from 'node:path'
import { getOwn } from '../../../../base/records.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { mergePatch } from '../../../../kubernetes/api/patch/merge-patch.js'
import { valueAt } from '../../objects.js'
import type { FieldPath } from '../../types.js'
import { type Fields, fieldsAt, listAt, textAt } from '../fields.js'
import { isEmpty } from '../support/classification.js'
import { type Follower, requireSupport } from './application.js'
import type { Repository } from './repository.js'

export interface Source {
  readonly application: KubeObject
  readonly fields: Fields
  /** Where the Application has it. */
  readonly field: FieldPath
  readonly namespace: string
  /** Absent for a chart of a Helm repository. */
  readonly local?: { readonly repository: Repository; readonly folder: string }
}

export const hasSeveralSources = (application: KubeObject): boolean => listAt(application, 'spec', 'sources').length > 0

export const sourcesOf = (application: KubeObject): Fields[] =>
  (hasSeveralSources(application) ? listAt(application, 'spec', 'sources') : [valueAt(application, 'spec', 'source')]).map((one) =>
    fieldsAt(one),
  )

export const repositoryOf = (source: Fields, path: string, follower: Follower): Promise<Repository> =>
  follower.repositoryAt(textAt(source, 'repoURL'), textAt(source, 'targetRevision'), path)

export const builders = ['helm', 'kustomize', 'directory'] as const

/** These only modify other options, so they do not select their builder. */
const isModifier = (option: string): boolean => /^(force|label|commonAnnotationsEnvsubst|jsonnet)/.test(option)

/** Drops the builders whose options are all empty, and then merges the folder's override files. */
export function withEffectiveOptions(source: Required<Source>, follower: Follower): Required<Source> {
  const { application, local } = source
  let fields = { ...source.fields }
  for (const builder of builders)
    if (Object.entries(fieldsAt(fields, builder)).every(([option, value]) => isEmpty(value) || isModifier(option))) delete fields[builder]
  for (const name of ['.argocd-source.yaml', `.argocd-source-${application.metadata.name}.yaml`]) {
    const file = join(local.folder, name)
    if (!local.repository.hasFile(file)) continue
    const {
      chart: _chart,
      path: _path,
      repoURL: _url,
      targetRevision: _revision,
      ...overrides
    } = fieldsAt(local.repository.readDocuments(file)[0])
    requireSupport({ ...application, spec: { source: overrides } }, follower.application)
    fields = fieldsAt(mergePatch(fields, overrides))
  }
  return { ...source, fields }
}

/** Replaces the variables of Argo CD's build environment, and any other by nothing. The commit is made up. */
export function expanded(text: string, { application, fields, namespace }: Source): string {
  const known = {
    NAME: application.metadata.name,
    NAMESPACE: namespace,
    PROJECT_NAME: textAt(application, 'spec', 'project') ?? 'default',
    ...{ REVISION: 'abcdef01'.repeat(5), REVISION_SHORT: 'abcdef0', REVISION_SHORT_8: 'abcdef01' },
    ...{ SOURCE_PATH: textAt(fields, 'path'), SOURCE_REPO_URL: textAt(fields, 'repoURL') },
    SOURCE_TARGET_REVISION: textAt(fields, 'targetRevision'),
  }
  return text.replace(/\$(?:\{([^}]*)\}|([$*#@!?\d-]|\w+))/g, (_, braced?: string, bare?: string) => {
    const name = braced ?? bare ?? ''
    return name === '$' ? '$' : (getOwn(known, /^ARGOCD_APP_(.*)/.exec(name)?.[1] ?? '') ?? '')
  })
}
