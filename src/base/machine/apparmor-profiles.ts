/** AppArmor attaches the machine's profiles to programs by path, also in a container that has no profile of its own. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Servers that have both a common image and a distribution's profile. */
const servers = /\b(mysqld|mariadbd|named|slapd|squid|unbound|mosquitto|dovecot|clamd|php-fpm)\b/

/** The names of the enforced profiles for such servers. Any user can read this directory, unlike the list in `profiles`. */
export function serverProfiles(): string[] {
  const directory = '/sys/kernel/security/apparmor/policy/profiles'
  const read = (entry: string, file: string): string => readFileSync(join(directory, entry, file), 'utf8').trim()
  try {
    return readdirSync(directory)
      .filter((entry) => servers.test(entry) && !entry.startsWith('snap.') && read(entry, 'mode') === 'enforce')
      .map((entry) => read(entry, 'name'))
  } catch {
    // AppArmor is not enabled, or this process may not see its policy.
    return []
  }
}
