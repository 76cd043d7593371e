/** Manifests and waits for the tests of node-stop and power-loss. */
import { until } from '../support/until.js'

export const powerLossClass = (name = 'lossy', parameters: object = { powerLoss: 'true' }) => ({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name },
  provisioner: 'kubernetes.io/host-path',
  allowVolumeExpansion: true,
  parameters,
})

export const claim = (name: string, spec: object = {}) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name },
  spec: { storageClassName: 'lossy', accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } }, ...spec },
})

/** Retries until the pod runs and the script succeeds. */
export async function outputOf({ client }, pod: string, script: string): Promise<string> {
  const { stdout } = await until(`${script} in ${pod}`, async () => {
    const result = await client.exec(`pod/${pod}`, ['sh', '-ec', script])
    if (result.exitCode !== 0) throw new Error(result.stderr)
    return result
  })
  return stdout.trim()
}

export const eventOf = ({ client }, name: string, reason: string): Promise<string> =>
  until(
    `${reason} of ${name}`,
    async () => (await client.list('events')).find((event) => event.involvedObject.name === name && event.reason === reason)?.message,
  )
