/** The program behind a node's `crictl` (node-shell.ts). Its arguments are the server's socket, the node's name, and crictl's own. */
import { messageOf } from '../../../../../base/errors.js'
import { postRequest } from '../../../../../base/machine/socket-request.js'
import type { NodeContents } from '../../protocol.js'
import { crictl } from './crictl.js'

const [socket = '', node, ...args] = process.argv.slice(2)
// A reader such as `grep -q` may leave early.
process.stdout.on('error', (error: NodeJS.ErrnoException) => process.exit(error.code === 'EPIPE' ? 0 : 1))
try {
  const contents = await postRequest<NodeContents>(socket, 'nodeContents', { node })
  process.stdout.write(
    crictl(args, contents, Date.now())
      .map((line) => `${line}\n`)
      .join(''),
  )
} catch (error) {
  process.stderr.write(`crictl: ${messageOf(error)}\n`)
  process.exitCode = 1
}
