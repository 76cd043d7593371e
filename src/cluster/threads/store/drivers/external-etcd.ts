/** Reads etcd client certificates and checks that the endpoints respond, both for an external etcd and for Troupe's own etcd API. */
import { readFile } from 'node:fs/promises'
import { CodedError, messageOf } from '../../../../base/errors.js'
import type { ClusterSettings } from '../../../config/options.js'
import type { DataDir } from '../../drivers/data-dir.js'
import type { EtcdAccess } from '../../pki/pki.js'
import type { ClusterEnvironment } from '../../topology/topology.js'

const everything = { key: Uint8Array.of(0), range_end: Uint8Array.of(0), count_only: true }

type EtcdTarget = NonNullable<ClusterEnvironment['externalEtcd']>

/**
 * Undefined if `externalEtcd` is not set. Throws 'FileUnusable', 'DataDirUnusable', or 'StoreUnreachable' if etcd does not respond or
 * refuses the client.
 */
export async function openExternalEtcd(
  dataDir: DataDir,
  { externalEtcd }: ClusterSettings,
  signal: AbortSignal,
): Promise<EtcdTarget | undefined> {
  if (!externalEtcd) return undefined
  const { endpoints, prefix = '' } = externalEtcd
  if (await dataDir.hasStore())
    throw new CodedError('DataDirUnusable', `Cannot use the etcd at ${endpoints.join(', ')}: "${dataDir.path}" holds a store of its own`)
  const [ca, certificate, key] = await Promise.all([externalEtcd.ca, externalEtcd.certificate, externalEtcd.key].map(readPem))
  const target = { endpoints, prefix, ...(ca ? { ca } : {}), ...(certificate && key ? { certificate, key } : {}) }
  await probe(target, signal)
  return target
}

async function readPem(path: string | undefined): Promise<string | undefined> {
  if (path === undefined) return undefined
  try {
    return await readFile(path, 'utf8')
  } catch (error) {
    throw new CodedError('FileUnusable', `Cannot read etcd's certificate or key "${path}": ${messageOf(error)}`, { cause: error })
  }
}

/** One linearizable read checks the connection, the certificate, that there is a leader, and the permission to read. */
async function probe(target: EtcdTarget, signal: AbortSignal): Promise<void> {
  const fail = (error: unknown): never => {
    throw new CodedError('StoreUnreachable', `Cannot use the etcd at ${target.endpoints.join(', ')}: ${messageOf(error)}`, { cause: error })
  }
  const { openLink } = await import('../../../../store/etcd/drivers/client.js')
  const link = await Promise.resolve(target).then(openLink).catch(fail)
  // Otherwise an aborted start would wait for each remaining endpoint to time out.
  signal.addEventListener('abort', link.close)
  try {
    signal.throwIfAborted()
    await link.call('etcdserverpb.KV/Range', everything)
  } catch (error) {
    signal.throwIfAborted()
    fail(error)
  } finally {
    signal.removeEventListener('abort', link.close)
    link.close()
  }
}

/** Waits until every endpoint serves a linearizable read. Rejects with the last error when `pause` rejects. */
export async function untilServing(access: EtcdAccess, pause: (ms: number) => Promise<void>): Promise<void> {
  const { openLink } = await import('../../../../store/etcd/drivers/client.js')
  const [ca = '', certificate = '', key = ''] = await Promise.all([access.ca, access.certificate, access.key].map(readPem))
  const one = async (endpoint: string): Promise<void> => {
    const link = openLink({ endpoints: [endpoint], ca, certificate, key })
    try {
      for (;;) {
        const failed = await link.call('etcdserverpb.KV/Range', everything).then(
          () => undefined,
          (error: unknown) => ({ error }),
        )
        if (!failed) return
        await pause(25).catch(() => {
          throw failed.error
        })
      }
    } finally {
      link.close()
    }
  }
  await Promise.all(access.endpoints.map(one))
}
