/** The logs add-on collects, stores, searches and exports the logs of pods and actors. */

import { CodedError } from '../../../base/errors.js'
import { Quantity } from '../../api/meta/quantity.js'
import { namespaces, pods } from '../../client/resources.js'
import type { AddonDefinition, AddonOption } from '../framework/definition.js'
import type { SinkConfig } from './sink.js'

export interface LogsConfig {
  readonly directory: string
  readonly maxBytes: number
  readonly sink: SinkConfig | undefined
}

type SinkOptions = Readonly<Partial<Record<SinkConfig['type'] | 'index' | 'caFile' | 'authorizationFile', string>>>

const mebibyte = 1024 * 1024
const matching = (pattern: RegExp, expected: string): AddonOption => ({
  expected,
  parse: (text) => (pattern.test(text) ? text : undefined),
})
const url = matching(/^https?:\/\/[^\s/?#]+(\/[^\s?#]*)?$/, 'an http:// or https:// URL')
const file = matching(/./, 'the path of a file')

export const logsAddon: AddonDefinition = {
  name: 'logs',
  // The second trigger starts the actor once with the cluster, to apply a new size limit and resume an export.
  triggers: [
    { resource: pods },
    { resource: namespaces, select: { fieldSelector: 'metadata.name=kube-system' }, onChange: 'metadata.uid' },
  ],
  rules: [{ apiGroups: [''], resources: ['events'], verbs: ['create', 'patch'] }],
  options: {
    maxSize: {
      expected: 'a size from 1Mi to 4Gi',
      parse(text) {
        const bytes = Quantity.tryParse(text)?.toNumber() ?? 0
        return bytes >= mebibyte && bytes <= 4096 * mebibyte ? bytes : undefined
      },
    },
    opensearch: url,
    elasticsearch: url,
    index: matching(/^[a-z0-9][a-z0-9._-]{0,254}$/, 'a name of lower-case letters, digits, ".", "_" and "-"'),
    caFile: file,
    authorizationFile: file,
  },
  config: ({ directory, options: { maxSize = 128 * mebibyte, ...rest } }): LogsConfig => ({
    directory,
    maxBytes: Number(maxSize),
    sink: sinkOf(rest),
  }),
}

function sinkOf({ opensearch, elasticsearch, ...rest }: SinkOptions): SinkConfig | undefined {
  const refusal = (problem: string) =>
    new CodedError('InvalidOption', `Cannot start a cluster: ${problem}`, { details: { option: 'addonOptions' } })
  if (opensearch && elasticsearch) throw refusal('logs.opensearch and logs.elasticsearch cannot be used together')
  const url = opensearch ?? elasticsearch
  if (url) return { type: opensearch ? 'opensearch' : 'elasticsearch', url, index: 'troupe-logs', ...rest }
  const [unused] = Object.keys(rest)
  if (unused) throw refusal(`logs.${unused} needs logs.opensearch or logs.elasticsearch`)
  return undefined
}
