/** `troupe dashboard`. The cluster's own process serves the page, so the command returns at once. */
import { openBrowser } from '../../study/dashboard/drivers/browser.js'
import { exitCodes } from '../exit-codes.js'
import { registrationOf } from '../local-clusters/registry.js'
import { call } from '../local-clusters/socket/call.js'
import { print } from '../output.js'

interface DashboardFlags {
  readonly name: string
  readonly open: boolean
  readonly port?: number
  readonly json?: boolean
  readonly stop?: boolean
}

const timeoutMs = 40_000

export async function dashboard({ name, open, port, json = false, stop }: DashboardFlags): Promise<number> {
  const { socket } = await registrationOf(name, 'start it with "troupe start"')
  if (stop) {
    await call(socket, 'dashboard.stop', {}, { timeoutMs })
    return exitCodes.ok
  }
  const { singleUseUrl, ...address } = await call(socket, 'dashboard.start', { port }, { timeoutMs })
  print(address, json, ({ url }) => url)
  if (open && !(await openBrowser(singleUseUrl))) process.stderr.write('Cannot start a browser. Open the URL above.\n')
  return exitCodes.ok
}
