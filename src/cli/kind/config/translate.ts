/** Translates a kind configuration file to Troupe's options. */

import { CodedError } from '../../../base/errors.js'
import { limits } from '../../../base/limits.js'
import { matches } from '../../../base/schema.js'
import { clusterOptions } from '../../../cluster/config/cluster-options.js'
import type { ConfigFile } from '../../../cluster/config/config-file.js'
import { readDocument } from '../../../kubernetes/flags/document.js'
import { troupeNameOf } from '../../local-clusters/kind-record.js'
import { componentOptions } from './components.js'
import { registryOptions } from './containerd.js'
import { kubeadmOf, refuseUnreadFields } from './kubeadm.js'
import { Mounts } from './mounts.js'
import { networkOptions } from './networking.js'
import { namedNodes, nodeOptions } from './nodes.js'
import { Report } from './report.js'
import { kindCluster } from './schema.js'
import type { KindCommand, Translation } from './translation.js'
import { versionOf } from './version.js'

export interface Translated extends Pick<Translation, 'metricsFields'> {
  readonly kindName: string
  readonly options: ConfigFile
  readonly warnings: string[]
}

/** `overrides` has the options of the command line. Throws 'FileUnusable', with every field that cannot be honoured. */
export function translateKindFile(path: string, text: string, overrides: ConfigFile, command?: KindCommand): Translated {
  const report = new Report(path)
  const file = report.parse('', kindCluster, readDocument(path, text, 'text'))
  if (!file) throw report.toError()
  if ((file.nodes?.length ?? 0) > limits.simulatedNodesMax) {
    report.refuse('nodes', `it has more than ${limits.simulatedNodesMax} nodes, which no runtime allows`)
    throw report.toError()
  }
  const kindName = command?.name ?? overrides.name ?? (file.name || 'kind')
  const namePattern = /^[a-z0-9.-]+$/
  if (command && !namePattern.test(kindName))
    throw new CodedError('InvalidOption', `'${kindName}' is not a valid cluster name, cluster names must match \`${namePattern.source}\``)
  const { range: names } = clusterOptions.name
  if (!command && names && !matches(names, kindName)) report.refuse('name', `it must be ${names.expected}. Choose another with --name`)
  const nodes = namedNodes(file, kindName, overrides.nodeNames)
  if (!nodes.some(({ isFirst }) => isFirst)) {
    report.refuse('nodes', 'one node must have the role control-plane')
    throw report.toError()
  }
  const translation: Translation = {
    ...kubeadmOf(file, nodes, report),
    file,
    overrides: command ? { ...overrides, name: troupeNameOf(kindName) } : overrides,
    command,
    mounts: new Mounts(),
    metricsFields: [],
    report,
  }
  const kubernetesVersion = versionOf(translation)
  const options = {
    // If the file has no name, this becomes Troupe's default cluster, so that other commands need no --name, as in kind.
    name: file.name,
    contextName: `kind-${kindName}`,
    runtime: 'oci',
    kubernetesVersion,
    ...nodeOptions(translation),
    ...networkOptions(translation),
    ...componentOptions(translation, kubernetesVersion),
    ...registryOptions(translation),
    nodeMounts: translation.mounts.toOption(nodes, report),
  }
  refuseUnreadFields(translation)
  if (report.hasErrors) throw report.toError()
  return {
    kindName,
    options: Object.fromEntries(Object.entries(options).filter(([, value]) => !isEmpty(value))),
    warnings: report.warnings,
    metricsFields: translation.metricsFields,
  }
}

const isEmpty = (value: unknown): boolean => value === undefined || (typeof value === 'object' && Object.keys(value ?? {}).length === 0)
