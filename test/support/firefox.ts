/** The system's Firefox, which Playwright drives over WebDriver BiDi. */
import { existsSync } from 'node:fs'
import { firefox } from 'playwright-core'

const executablePath = process.env.TROUPE_FIREFOX ?? ['/usr/bin/firefox-esr', '/usr/bin/firefox'].find(existsSync)

/** For tap's `skip`. */
export const withoutFirefox = executablePath ? false : 'Firefox is missing: apt-get install firefox-esr, or set TROUPE_FIREFOX'

const firefoxUserPrefs = { 'network.dns.disabled': true, 'network.proxy.type': 0, 'ui.prefersReducedMotion': 1 }

export const launchFirefox = () => firefox.launch({ channel: 'moz-firefox', executablePath, firefoxUserPrefs })
