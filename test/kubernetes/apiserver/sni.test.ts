/** The certificate named by SNI is served, whatever the types of its key and of the default certificate's. */
import { once } from 'node:events'
import { connect, createServer } from 'node:tls'
import t from 'tap'
import { tlsOptions } from '../../../src/kubernetes/http/drivers/tls.js'
import { keyPairsOfEachType } from '../../support/key-types.js'

const [defaults, named] = [keyPairsOfEachType('default'), keyPairsOfEachType('named')]

for (const own of defaults)
  t.test(own.name, async (t) => {
    const namedCertificates = named.map((one) => ({ ...one, names: [one.name] }))
    const server = createServer(tlsOptions({ ...own, clientCa: own.certificate, namedCertificates }), (socket) => socket.end())
    await once(server.listen(0, '127.0.0.1'), 'listening')
    t.teardown(() => server.close())
    for (const maxVersion of ['TLSv1.2', 'TLSv1.3'])
      for (const { name } of [own, ...named]) {
        const socket = connect({ host: '127.0.0.1', port: server.address().port, servername: name, maxVersion, rejectUnauthorized: false })
        await once(socket, 'secureConnect')
        t.equal(socket.getPeerCertificate().subject.CN, name, `${name} on ${maxVersion}`)
        socket.destroy()
      }
  })
