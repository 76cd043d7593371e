/** `troupe dashboard`. The cluster's own process serves the page, so the command returns at once. */
import { openBrowser } from '../../study/dashboard/drivers/browser.js'
import { exitCodes } from '../exit-codes.js'
import { registrationOf } from '../local-clusters/registry.js'
import { send } from '../local-clusters/socket/client.js'
import type { DashboardAddress } from '../local-clusters/socket/dashboard.js'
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
    await send(socket, 'POST /control/dashboard-stop', { body: {}, timeoutMs }).json()
    return exitCodes.ok
  }
  const response = send(socket, 'POST /control/dashboard-start', { body: { port }, timeoutMs })
  const { singleUseUrl, ...address } = await response.json<DashboardAddress>()
  print(address, json, ({ url }) => url)
  if (open && !(await openBrowser(singleUseUrl))) process.stderr.write('Cannot start a browser. Open the URL above.\n')
  return exitCodes.ok
}
