/** How helm-controller runs Helm for a HelmRelease: its options, and what it does to Helm's output. */
import type { HelmCommand, HelmRelease, HelmVerb } from '../../../../cluster/threads/handle/drivers/helm.js'
import { toYaml } from '../../../../kubernetes/api/codec/yaml-text.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { isFromCrdsFolder, readOutput } from '../../helm/drivers/templates.js'
import type { SyncPolicy } from '../../input/sync-policy.js'
import { annotationList, isDefinition, valueAt } from '../../objects.js'
import type { Manifest } from '../../types.js'
import { type Fields, fieldsAt, listAt, textAt } from '../fields.js'
import { withCommonMetadata, withMetadata, withoutAnnotations } from '../flux-sync.js'
import { withOverrides } from './flux-kustomization.js'
import { documentsOf, isHookDocument } from './inflate.js'
import { buildCopy } from './kustomize.js'
import type { Tools } from './tools.js'
import { Staging } from './workspace.js'

/** An upgrade applies as the installation did, unless it says otherwise. */
function isServerSide(spec: Fields, verb: HelmVerb): boolean {
  const choice = verb === 'upgrade' && textAt(spec, verb, 'serverSideApply')
  return choice === 'enabled' || (choice !== 'disabled' && valueAt(spec, 'install', 'serverSideApply') !== false)
}

function commandOf(spec: Fields, verb: HelmVerb): HelmCommand {
  const options = fieldsAt(spec, verb)
  const serverSide = isServerSide(spec, verb)
  const ofChart = {
    '--take-ownership': !options['disableTakeOwnership'],
    '--skip-schema-validation': options['disableSchemaValidation'],
    '--disable-openapi-validation': options['disableOpenAPIValidation'],
    '--skip-crds': options['crds'] === 'Skip',
    [`--server-side=${serverSide}`]: true,
    '--force-conflicts': serverSide,
    '--force-replace': options['force'] && !serverSide,
  }
  const flags = { '--no-hooks': options['disableHooks'], ...((verb === 'install' || verb === 'upgrade') && ofChart) }
  return {
    flags: Object.entries(flags).flatMap(([flag, isSet]) => (isSet ? flag : [])),
    wait: !options['disableWait'],
    waitsForJobs: !options['disableWaitForJobs'],
  }
}

export function helmOptionsOf(spec: Fields): Pick<HelmRelease, 'commands' | 'skipCrds' | 'skipSchemaValidation' | 'upgradesCrds'> {
  const crds = textAt(spec, 'upgrade', 'crds')
  return {
    commands: {
      install: commandOf(spec, 'install'),
      upgrade: commandOf(spec, 'upgrade'),
      rollback: commandOf(spec, 'rollback'),
      uninstall: commandOf(spec, 'uninstall'),
    },
    skipCrds: crds === 'Skip' && textAt(spec, 'install', 'crds') === 'Skip',
    skipSchemaValidation: ['install', 'upgrade'].some((verb) => valueAt(spec, verb, 'disableSchemaValidation') === true),
    upgradesCrds: crds === 'CreateReplace' ? crds : crds === 'Skip' ? undefined : 'Create',
  }
}

/** Helm takes a post-renderer only as a plugin, so such a release is rendered and applied instead of installed. */
export class PostRenderer {
  /** The fields that decide its result. */
  readonly settings: unknown
  readonly #spec: Fields
  readonly #tools: Tools
  /** The names of the CRDs in crds/, once read() has run. */
  readonly #definitions = new Set<string>()

  /** Undefined if the release leaves Helm's output as it is. */
  static of(spec: Fields, tools: Tools): PostRenderer | undefined {
    return listAt(spec, 'postRenderers').length > 0 || spec['commonMetadata'] ? new PostRenderer(spec, tools) : undefined
  }

  private constructor(spec: Fields, tools: Tools) {
    this.settings = [spec['postRenderers'], spec['postRenderStrategy'], spec['commonMetadata']]
    this.#spec = spec
    this.#tools = tools
  }

  async read(output: string, chart: string): Promise<Manifest[]> {
    const spec = this.#spec
    const isPassedBy = (document: string): boolean =>
      /^# Source: (?!.*\/templates\/).*\/crds\//m.test(document) || (spec['postRenderStrategy'] === 'nohooks' && isHookDocument(document))
    const documents = documentsOf(output)
    const passed = await readOutput(chart, documents.filter(isPassedBy).join(''))
    for (const { object } of passed.filter(isFromCrdsFolder)) this.#definitions.add(object.metadata.name)
    const built = await this.#build(documents.filter((one) => !isPassedBy(one)).join(''))
    const all = [...built.map((one) => withCommonMetadata(one, spec)), ...passed]
    return all.flatMap((one) => this.#withEnabledHooks(withoutAnnotations(one, 'argocd.argoproj.io/')))
  }

  policyOf(object: KubeObject): SyncPolicy {
    if (isDefinition(object) && this.#definitions.has(object.metadata.name))
      return { isKept: true, isCreatedOnce: textAt(this.#spec, 'upgrade', 'crds') !== 'CreateReplace' }
    return isServerSide(this.#spec, 'upgrade') ? {} : { verb: 'client-apply' }
  }

  #build(content: string): Promise<Manifest[]> {
    const renderers = listAt(this.#spec, 'postRenderers')
    const staging = new Staging().add('0/release.yaml', { content })
    for (const [i, renderer] of [{}, ...renderers].entries()) {
      const fields: Fields = { resources: [i === 0 ? 'release.yaml' : `../${i - 1}`] }
      staging.add(`${i}/kustomization.yaml`, { content: toYaml(withOverrides(fields, fieldsAt(renderer, 'kustomize'))) })
    }
    return buildCopy(staging, String(renderers.length), this.#tools)
  }

  /** Removes the events for which hooks are disabled, and a hook that has no other. */
  #withEnabledHooks(manifest: Manifest): Manifest[] {
    const events = annotationList(manifest.object, 'helm.sh/hook')
    const enabled = events.filter((event) => !valueAt(this.#spec, event.replace(/^(pre|post)-/, ''), 'disableHooks'))
    if (enabled.length === events.length) return [manifest]
    const annotations = { ...manifest.object.metadata.annotations, 'helm.sh/hook': enabled.join() }
    return enabled.length > 0 ? [withMetadata(manifest, 'annotations', annotations)] : []
  }
}
