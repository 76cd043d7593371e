/** Reports problems in the DNS configuration as events on the ConfigMaps. */

import type { Context } from '../../../kernel/context.js'
import type { ConfigMap } from '../../api/types/core-v1.js'
import type { EventRecorder } from '../../client/events.js'
import type { Notice } from './corefile/servers.js'

const noticesMax = 10
const noticeLengthMax = 300

/** Returns a function that sends one event of each type for a ConfigMap whose notices changed. Events are rate limited. */
export function noticeReporter(recorder: EventRecorder, log: Context['log']): (configMap: ConfigMap, notices: readonly Notice[]) => void {
  const sent = new Map<string, string>()
  return (configMap, notices) => {
    const { name, uid } = configMap.metadata
    for (const type of ['Warning', 'Normal'] as const) {
      const own = notices.filter((notice) => notice.type === type && notice.origin.configMap === name)
      const texts = own.map(({ origin: { key, line }, message }) => (type === 'Normal' ? message : `${key}:${line}: ${message}`))
      const lines = [...new Set(texts)].map((text) => text.slice(0, noticeLengthMax))
      const shown = lines.length > noticesMax ? [...lines.slice(0, noticesMax), `and ${lines.length - noticesMax} more`] : lines
      const summary = shown.join(type === 'Normal' ? ', ' : '\n')
      const isNew = sent.get(`${name} ${type}`) !== uid + summary
      sent.set(`${name} ${type}`, uid + summary)
      if (!isNew || !summary) continue
      if (type === 'Warning') log.warn(`The ConfigMap ${name} is not fully applied`, { problems: summary })
      if (type === 'Warning') recorder.event(configMap, type, 'InvalidDNSConfig', summary)
      else recorder.event(configMap, type, 'DNSSettingsWithoutEffect', `These do not change answers, and have no effect: ${summary}`)
    }
  }
}
