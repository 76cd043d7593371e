/** Small Flux and Argo CD objects, temporary Git repositories, and follow(), which builds what they deploy without running a check. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { readPart } from '../../../src/cluster/threads/handle/drivers/manifests.js'
import { SecretValues } from '../../../src/faults/verdicts/secrets.js'
import { entriesIn, repositoryRootOf } from '../../../src/finders/manifests/gitops/drivers/entries.js'
import { remotesOf } from '../../../src/finders/manifests/gitops/drivers/git.js'
import { discover } from '../../../src/finders/manifests/gitops/drivers/roots.js'
import { Tools } from '../../../src/finders/manifests/gitops/drivers/tools.js'
import { Units } from '../../../src/finders/manifests/gitops/drivers/unit.js'
import { toYaml } from '../../../src/kubernetes/api/codec/yaml-text.js'

/** A closed port on loopback, so that a download that should not happen cannot reach another host. */
export const repoURL = 'http://127.0.0.1:1/team/fleet.git'

export const object = (apiVersion, kind, name, namespace, fields = {}) => ({ apiVersion, kind, metadata: { name, namespace }, ...fields })
export const configMap = (name, data, namespace = 'shop') => object('v1', 'ConfigMap', name, namespace, { data })
const ownSource = { kind: 'GitRepository', name: 'flux-system', namespace: 'flux-system' }

export const kustomization = (name, path, more = {}) =>
  object('kustomize.toolkit.fluxcd.io/v1', 'Kustomization', name, 'flux-system', {
    spec: { interval: '5m', path, prune: true, sourceRef: ownSource, ...more },
  })

export const helmRelease = (name, chart, more = {}) =>
  object('helm.toolkit.fluxcd.io/v2', 'HelmRelease', name, 'shop', {
    spec: { interval: '5m', chart: { spec: { sourceRef: ownSource, ...chart } }, ...more },
  })

export const application = (name, source, more = {}) =>
  object('argoproj.io/v1alpha1', 'Application', name, 'argocd', {
    spec: { source: { repoURL, ...source }, project: 'default', destination: { name: 'in-cluster', namespace: 'shop' }, ...more },
  })

/** The files of a chart with one ConfigMap, whose `data.values` lists the values a, b, c and d and then the release's namespace. */
export const echoChart = (folder, more = '') => ({
  [`${folder}/Chart.yaml`]: `apiVersion: v2\nname: echo\nversion: 1.0.0\n${more}`,
  [`${folder}/values.yaml`]: 'a: default\nb: default\nc: default\nd: default\n',
  [`${folder}/templates/echo.yaml`]: `apiVersion: v1
kind: ConfigMap
metadata: {name: {{ .Release.Name }}}
data: {values: {{ list .Values.a .Values.b .Values.c .Values.d .Release.Namespace | join " " | quote }}}
`,
})

/** Writes `files` below `root`. Each value is a text, an object to write as YAML, or a list of texts and objects, one for each document. */
export function write(root, files) {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    const documents = [content].flat().map((one) => (typeof one === 'string' ? one : toYaml(one)))
    writeFileSync(join(root, path), documents.join('---\n'))
  }
}

export const git = (root, ...args) =>
  execFileSync('git', ['-c', 'user.name=Test', '-c', 'user.email=test@example.com', ...args], { cwd: root, encoding: 'utf8' })

/** Creates a Git repository with one commit, and returns its path. Its parent folder is also temporary, and holds the download cache. */
export function repository(t, files) {
  const parent = realpathSync(mkdtempSync(join(tmpdir(), 'troupe-gitops-')))
  t.teardown(() => rmSync(parent, { recursive: true }))
  process.env.XDG_CACHE_HOME = join(parent, 'cache')
  const root = join(parent, 'fleet')
  write(root, files)
  for (const args of [
    ['init', '-q'],
    ['remote', 'add', 'origin', repoURL],
    ['add', '.'],
    ['commit', '-qm', 'First'],
  ])
    git(root, ...args)
  return root
}

/**
 * Builds every application that `path` leads to. The result maps each application's name to its `objects` and `dependencies`, or to the
 * `problem` that prevented the build. A repeated name gets the prefix "ROOT:". The key `skipped` lists the files that were ignored.
 */
export async function follow(path, { offline = false } = {}) {
  const tools = new Tools({ kubernetesVersion: '1.36', offline, secrets: new SecretValues() })
  try {
    const entries = await entriesIn([path], () => false)
    const root = repositoryRootOf(
      [path],
      entries.flatMap(({ deployers }) => deployers),
    )
    const skipped = []
    const filter = {
      hint: '',
      excludes: () => false,
      skip: (file) => skipped.push(file.slice(root.length + 1)),
      use() {},
      hasSkippedIn: () => true,
    }
    const settings = { root, tools, remotes: await remotesOf(root), excludes: () => false, namespace: 'default', read: readPart }
    const discovery = await discover({ ...settings, parts: [path], entries, filter })
    const units = new Units(discovery, tools)
    const found = { skipped }
    for (const one of discovery.applications) {
      const unit = one.content ? await units.of(one).catch(({ message }) => ({ problem: message })) : { problem: one.problem }
      const dependencies = unit.dependencies?.map(({ object }) => `${object.kind} ${object.metadata.name}`).sort()
      found[one.name in found ? `${one.root}:${one.name}` : one.name] = { ...unit, dependencies }
    }
    return found
  } finally {
    tools.workspace.close()
  }
}
