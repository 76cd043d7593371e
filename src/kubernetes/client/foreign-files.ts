/**
 * Distinguishes manifests from foreign files, which are the other YAML and JSON files of a repository, such as CI workflows. A file that
 * may be a malformed manifest counts as a manifest.
 */

import { isRecord } from '../../base/records.js'
import { parseYamlDocuments, YamlError } from '../api/codec/yaml.js'

/** Formats that look like Kubernetes objects, but that only tools read from files. Each pattern is matched against `APIVERSION KIND`. */
const toolFormats: readonly RegExp[] = [
  /^(skaffold|k3d\.io|ctlptl\.dev|eksctl\.io|garden\.io|score\.dev|kpt\.dev|viaduct\.ai|kuttl\.dev|tanka\.dev)\//,
  /^(kind\.(x-|sigs\.)k8s\.io|(kubeadm|kops|audit|apiserver)\.k8s\.io|(cli|chainsaw)\.kyverno\.io|k0sctl\.k0sproject\.io)\//,
  /^([\w.-]+\.config\.k8s\.io|(\w+\.)?backstage\.io|(kapp|kbld|vendir)\.k14s\.io|krew\.googlecontainertools\.github\.com)\//,
  /^(controller-runtime\.sigs\.k8s\.io|scorecard\.operatorframework\.io|deploy\.cloud\.google\.com|meta\.pkg\.crossplane\.io)\//,
  // A kubeconfig, a kustomize transformer, and the machine configuration of Talos.
  /^(v1 Config|builtin \w+|v1alpha1 \w+Config)$/,
]

const toolFileName = /(^|[._-])(values|compose|skaffold|helmfile|taskfile|mkdocs|pipelines?|workflow|ci)[._-]/i
const headFields = ['apiversion', 'kind', 'metadata']
const bodyFields = ['spec', 'data', 'stringdata', 'items', 'rules', 'subjects', 'webhooks']

export const isToolConfiguration = ({ apiVersion, kind }: Record<string, unknown>): boolean =>
  typeof apiVersion === 'string' && typeof kind === 'string' && toolFormats.some((format) => format.test(`${apiVersion} ${kind}`))

/** Whether a file that could not be read as manifests is foreign, and not a malformed manifest. `name` is its name without the folder. */
export function isForeignFile(name: string, text: string): boolean {
  let values: unknown[]
  try {
    values = parseYamlDocuments(text).flatMap(({ value }) => value)
  } catch (error) {
    if (!(error instanceof YamlError)) throw error
    return isForeignText(name, text)
  }
  return !values.some((value) => resemblesObject(value, name))
}

/**
 * Whether a text that does not parse is foreign. Other tools accept what kubectl cannot parse, such as templates and JSON with comments.
 */
export function isForeignText(name: string, text: string): boolean {
  if (/\bapiVersion["']?\s*:|^(kind|metadata|spec)\b|"kind"\s*:\s*"[A-Z]/m.test(text)) return false
  return toolFileName.test(name) || name.endsWith('.json') || /\{[{%]|<%/.test(text)
}

/** Whether a document looks like a Kubernetes object. One field is not enough: values files can have `kind`, and Grafana's `apiVersion`. */
function resemblesObject(value: unknown, name: string): boolean {
  // A manifest that lacks the space after each colon parses as one string.
  if (typeof value === 'string') return /\b(apiVersion|kind)\b/.test(value)
  if (!isRecord(value) || isToolConfiguration(value)) return false
  const fields = Object.keys(value).map((field) => field.toLowerCase())
  const heads = fields.filter((field) => headFields.includes(field))
  const isNamed = isRecord(value['metadata']) && 'name' in value['metadata']
  if (!isNamed && !heads.includes('apiversion') && toolFileName.test(name)) return false
  if (heads.length > 1 || (fields.length > 0 && fields.every((field) => field === 'spec' || heads.includes(field)))) return true
  return (isNamed || heads.some((field) => field !== 'metadata')) && fields.some((field) => bodyFields.includes(field))
}
