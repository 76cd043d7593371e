import { CriConnection, failure } from './connection.js'
import { criSocketOf } from './endpoint.js'

/** Checks that the endpoint serves CRI. Rejects with RuntimeDown. */
export async function probeCri(endpoint?: string): Promise<{ socket: string; name: string; version: string }> {
  const socket = await criSocketOf(endpoint)
  const cri = new CriConnection({ socket, node: '', directory: '' })
  try {
    return { socket, ...(await cri.call('Version', {}, 10_000)) }
  } catch (error) {
    throw failure('RuntimeDown', error)
  } finally {
    cri.close()
  }
}
