/** The problems of a cluster's files, certificates and stand-ins. */
import type { Started } from '../lifecycle.js'
import { certificateProblems, dataDirProblems } from './drivers/host.js'
import type { Problem } from './types.js'

export async function machineProblems({ supervisor, dataDir, environment, clock, standIns }: Started): Promise<Problem[]> {
  const { pki, frontProxy } = environment
  const certificates = {
    CA: pki.caCertificate,
    "API server's": pki.serverCertificate,
    "administrator's": pki.adminCertificate,
    ...(frontProxy && { "front proxy's": frontProxy.certificate }),
  }
  const replicas = supervisor.workers().filter(({ spec, state }) => spec.start.role === 'store-replica' && state === 'running')
  return [
    ...(await dataDirProblems(dataDir.path, ['pki', ...replicas.map(({ spec }) => spec.start.name)])),
    ...certificateProblems(certificates, clock.now(), 'Restart the cluster, which renews those that it issued'),
    ...[standIns?.failure() ?? []].flat().map(({ message }) => ({ actor: 'stand-ins', message })),
  ]
}
