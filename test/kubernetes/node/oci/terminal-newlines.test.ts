import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { withCarriageReturns } from '../../../../src/kubernetes/node/runtime/drivers/oci/terminal-newlines.js'

t.test('each line ends with one CR LF, wherever the output is split', async (t) => {
  const bytes = Buffer.from('\né\r\n\nb\rc\n')
  for (let at = 1; at < bytes.length; at++)
    t.equal(await text(withCarriageReturns(Readable.from([bytes.subarray(0, at), bytes.subarray(at)]))), '\r\né\r\n\r\nb\rc\r\n')
})
