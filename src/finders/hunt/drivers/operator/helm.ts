/** Renders the operator's chart. */
import { helmTemplate } from '../../../../cluster/threads/handle/drivers/helm.js'
import { readManifests } from '../../../../cluster/threads/handle/drivers/manifests.js'
import type { Unstructured } from '../../../../cluster/threads/handle/kinds.js'
import { releaseNamespace } from '../../operator/release.js'
import type { Settings } from '../../options.js'

const releaseName = 'hunt'
const wording = { timeout: 'the install timeout', instead: 'rendered manifests and a deployment' }

/** The chart can test for the APIs that the CRDs among `manifests` add. Throws 'InvalidManifest', or 'FileUnusable' without helm. */
export async function renderChart(settings: Settings, kubeVersion: string, manifests: readonly Unstructured[]): Promise<Unstructured[]> {
  const { chart = '', values, set, installTimeoutMs: timeoutMs, signal } = settings
  const release = { chart, name: releaseName, namespace: releaseNamespace(settings), kubeVersion, values, set }
  return readManifests(`${await helmTemplate({ ...release, installed: manifests, timeoutMs, wording, signal })}\n`)
}
