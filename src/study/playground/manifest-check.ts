/** Checks pasted YAML as `troupe check` does with its default options, on the calling thread. */

import { CodedError, messageOf } from '../../base/errors.js'
import { posixShell } from '../../base/shell.js'
import { runManifestCheck } from '../../finders/manifests/check.js'
import { manifestReportHtml } from '../../finders/manifests/report/formats.js'
import { rehearse } from '../../finders/manifests/scenario.js'
import type { ManifestFinding } from '../../finders/manifests/types.js'
import { parseLocatedDocuments } from '../../kubernetes/api/codec/yaml.js'
import { invalidManifest, objectsOf } from '../../kubernetes/client/manifest-objects.js'
import { type Manifest, parseManifestText } from '../../kubernetes/client/manifest-text.js'
import { limits } from './limits.js'
import type { Environment } from './run.js'

export interface CheckRequest {
  readonly type: 'check'
  readonly yaml: string
}

export interface CheckReport {
  readonly html: string
  /** The lines that have findings, in order. */
  readonly lines: readonly number[]
}

export type CheckState = { readonly status: 'running' | 'error'; readonly message: string } | ({ readonly status: 'done' } & CheckReport)

/** The name of the text in locations and replay commands. */
const file = 'manifests.yaml'

/** Rejects with code 'InvalidManifest'. */
export async function checkYaml(yaml: string, environment: Environment, onProgress: (message: string) => void): Promise<CheckReport> {
  if (yaml.length > limits.checkCharacters)
    throw new CodedError('InvalidManifest', `Cannot check more than ${limits.checkCharacters} characters in a browser. Use troupe check.`)
  const manifests = parse(yaml)
  if (manifests.length === 0) throw new CodedError('InvalidManifest', 'Cannot check the YAML: it has no objects')
  const result = await runManifestCheck({ manifests, execute: (spec) => rehearse(spec, environment), concurrency: 1, onProgress })
  const lines = new Set(result.findings.flatMap(({ location }) => location.line ?? []))
  return { html: manifestReportHtml(result, { replayOf }), lines: [...lines].sort((a, b) => a - b) }
}

/** An editor numbers lines and not documents, so a document that is no Kubernetes object is reported by its line. */
function parse(yaml: string): Manifest[] {
  let documents: ReturnType<typeof parseLocatedDocuments>
  try {
    documents = parseLocatedDocuments(yaml)
  } catch (error) {
    throw invalidManifest('the YAML', messageOf(error))
  }
  for (const { value, lineOf } of documents) objectsOf(value, `the document at line ${lineOf([])}`)
  return parseManifestText(yaml, file)
}

function replayOf({ replay: { seed, seeds, steps } }: ManifestFinding): string {
  return `troupe check ${file} --seed ${seed} --seeds ${seeds}${steps ? ` --steps ${posixShell.word(steps.join(','))}` : ''}`
}
