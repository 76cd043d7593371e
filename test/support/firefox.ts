/** The system's Firefox, which Playwright drives over WebDriver BiDi. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { firefox } from 'playwright-core'
import { until } from './until.js'

const executablePath = process.env.TROUPE_FIREFOX ?? ['/usr/bin/firefox-esr', '/usr/bin/firefox'].find(existsSync)

/** For tap's `skip`. */
export const withoutFirefox = executablePath ? false : 'Firefox is missing: apt-get install firefox-esr, or set TROUPE_FIREFOX'

const firefoxUserPrefs = {
  'network.dns.disabled': true,
  'network.proxy.type': 0,
  'ui.prefersReducedMotion': 1,
  // Firefox has no clipboard permission to grant.
  'dom.events.testing.asyncClipboard': true,
}

export async function launchFirefox(downloadsPath: string) {
  const browser = await firefox.launch({ channel: 'moz-firefox', executablePath, downloadsPath, firefoxUserPrefs })
  skipMediaEmulation(browser)
  return browser
}

/** The text of the only download. Playwright gets no event for the download of a blob. Firefox writes NAME.part beside an empty NAME. */
export async function onlyDownload(downloadsPath: string): Promise<string> {
  const read = (): string => {
    const [name, other] = readdirSync(downloadsPath)
    return name && !other && !name.endsWith('.part') ? readFileSync(join(downloadsPath, name), 'utf8') : ''
  }
  await until('the download is complete', () => read() !== '')
  return read()
}

/** Playwright sends this command for every new context and has no option against it, and Firefox 153 does not know it. */
function skipMediaEmulation(browser) {
  const prototype = Object.getPrototypeOf(browser._connection.toImpl(browser)._browserSession)
  const { send } = prototype
  prototype.send = function (method, ...rest) {
    return method === 'emulation.setMediaFeaturesOverride' ? Promise.resolve({}) : send.call(this, method, ...rest)
  }
}
