/** A DRA kubelet plugin in the test's process. Each claim gets one CDI device for its request "r", with a variable and a device node. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { promisify } from 'node:util'
import { Server, ServerCredentials } from '@grpc/grpc-js'
import { registrationService } from '../../src/kubernetes/node/kubelet/csi/messages.js'
import { draService } from '../../src/kubernetes/node/kubelet/dra/messages.js'
import { decoderOf, encoderOf } from '../../src/kubernetes/node/runtime/drivers/grpc.js'

export async function startDraDriver(name: string, socket: string, cdiDirectory: string) {
  const driver = { calls: [] as string[], error: '', stop: () => server.forceShutdown() }
  const each =
    (verb, result) =>
    ({ claims }) => ({
      claims: claims.map((claim) => {
        driver.calls.push(`${verb} ${claim.name}`)
        return { uid: claim.uid, result: driver.error ? { error: driver.error } : result(claim) }
      }),
    })
  const handlers = {
    GetInfo: () => ({ type: 'DRAPlugin', name, versions: ['v1beta1.DRAPlugin', 'v1.DRAPlugin'] }),
    NotifyRegistrationStatus: () => ({}),
    NodePrepareResources: each('prepare', ({ uid, name: claim }) => {
      const containerEdits = { env: [`CLAIM=${claim}`], deviceNodes: [{ path: '/dev/card', hostPath: '/dev/zero' }] }
      mkdirSync(cdiDirectory, { recursive: true })
      writeFileSync(`${cdiDirectory}/${uid}.json`, JSON.stringify({ kind: `${name}/card`, devices: [{ name: uid, containerEdits }] }))
      return { devices: [{ requestNames: ['r'], cdiDeviceIds: [`${name}/card=${uid}`] }] }
    }),
    NodeUnprepareResources: each('unprepare', ({ uid }) => rmSync(`${cdiDirectory}/${uid}.json`, { force: true }) ?? {}),
  }
  const server = new Server()
  for (const service of [registrationService, draService('v1')])
    for (const [method, [sent, received]] of Object.entries(service.methods)) {
      const handle = ({ request }, respond) => respond(null, handlers[method](request))
      server.register(`/${service.name}/${method}`, handle, encoderOf(received), decoderOf(sent), 'unary')
    }
  await promisify(server.bindAsync).call(server, `unix:${socket}`, ServerCredentials.createInsecure())
  return driver
}
