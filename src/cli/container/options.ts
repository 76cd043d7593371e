/** Refuses the options of `troupe up` that cannot work in a container. */

import { resolve } from 'node:path'
import { CodedError } from '../../base/errors.js'
import { type ClusterOptions, clusterOptions } from '../../cluster/config/cluster-options.js'
import { entriesOf, withDefaults } from '../../cluster/config/option-table.js'
import { checkRanges, resolveOptions } from '../../cluster/config/options.js'
import { cannotPublish, parsePublish } from '../../cluster/config/published-ports.js'
import { parseRuntimes } from '../../cluster/config/runtime-preference.js'
import { contentOf } from '../../cluster/threads/drivers/delete-data-dir.js'
import { flagCatalog } from '../../kubernetes/flags/catalog.js'
import { containerOf } from '../local-clusters/container-record.js'
import { defaultDataDir } from '../local-clusters/registry.js'

const oneHost = 'the cluster is reachable only on the loopback of this machine'

const refusedOptions: Partial<Record<keyof ClusterOptions, string>> = {
  dataDir: 'the data is in a volume',
  backup: 'the container cannot write to this machine. Use "troupe store snapshot save"',
  host: oneHost,
  advertiseAddress: oneHost,
  store: 'the cluster uses the built-in store',
  pki: 'the cluster uses the built-in store',
  takeOver: 'the cluster uses the built-in store',
}

/** Component flags that name a folder, a file to write, or several files. */
const refusedFlags = ['audit-log-path', 'cert-dir', 'pod-manifest-path', 'service-account-key-file', 'tls-sni-cert-key']

const refusal = (what: string, reason: string): CodedError => new CodedError('InvalidOption', `Cannot use ${what} with --in: ${reason}`)

/** Throws 'InvalidOption'. */
export function checkContainerOptions(options: ClusterOptions): void {
  checkRanges(options)
  const { name: cluster, host, dataDir, container } = withDefaults(clusterOptions, options)
  checkCreation(cluster, dataDir, container?.engine)
  for (const text of options.publish ?? [])
    if (parsePublish(text).protocol !== 'TCP') throw cannotPublish(text, 'with --in, only TCP ports can be published')
  const isDefault = { host: host === clusterOptions.host.default, dataDir: resolve(dataDir ?? '') === resolve(defaultDataDir(cluster)) }
  for (const [name, reason] of Object.entries(refusedOptions)) {
    const flag = entriesOf(clusterOptions).find(({ path, option }) => path[0] === name && option.flag)?.option.flag
    if (options[name as keyof ClusterOptions] && !Object(isDefault)[name]) throw refusal(flag?.split(' ')[0] ?? name, reason)
  }
  const runtimes = parseRuntimes(options.runtime)
  if (runtimes.length > 0 && !runtimes.includes('oci')) throw refusal(`--runtime ${runtimes}`, 'the container runs the oci runtime')
  // The container would report a mistake with its own ports and paths.
  if (options.nodeMounts || options.publish?.some((text) => parsePublish(text).node)) resolveOptions({ ...options, runtime: 'oci' })
  for (const component of Object.keys(flagCatalog) as (keyof typeof flagCatalog)[])
    for (const [name, value] of Object.entries(options[component] || {}))
      if (refusedFlags.includes(name) && value !== '-')
        throw refusal(`${flagCatalog[component].name}'s --${name}`, "the container cannot use this machine's folders")
}

/** A cluster cannot move into a container, or to another engine. */
function checkCreation(cluster: string, dataDir: string | undefined, wanted: string | undefined): void {
  if (dataDir === undefined || contentOf(dataDir) !== 'cluster') return
  const engine = containerOf(dataDir)?.engine
  if (engine !== wanted)
    throw new CodedError(
      'InvalidOption',
      `Cluster "${cluster}" was created ${engine ? `with --in ${engine}` : 'without --in'}. Choose another --name, or run "troupe delete --name ${cluster}", which deletes its data`,
    )
}
