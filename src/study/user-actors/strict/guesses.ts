/** Method names that students guess from other libraries, and advice that names the right call for each. */
import type { Shape } from './members.js'

const cancel = 'Keep the timer that after() or every() returns, and call timer.cancel()'
const cast = 'Use actor(name).cast(method, message)'
const reset = 'To reset a timer, call timer.cancel(), and start another with after(ms, run)'

export const contextShape: Shape = {
  title: 'The context',
  guesses: [
    [/^(clear|cancel|stop.|(remove|delete|kill)Timer)/i, cancel],
    [/^(reset|refresh|restart)/i, reset],
    [/interval|^(repeat|tick|periodic)/i, 'Use every(ms, run)'],
    [/timeout|timer|immediate|^(schedule|later|once|defer)/i, 'Use after(ms, run)'],
    [/^(wait|delay|pause)$/i, 'Use await sleep(ms)'],
    [/^(broadcast|multicast|sendAll)/i, `${cast} for each receiver`],
    [/^(reply|respond|sender|from)/i, "A handler's second argument is the sender. Use actor(from).cast(method, message)"],
    [/^(send|cast|call|tell|ask|emit|post|rpc|net)/i, cast],
    [/^(on|receive|listen|handle)/i, 'Return the message handlers from your function, as an object'],
    [/^(persist|save|load|store|state|disk|db|localStorage|get$|set$)/i, 'Use storage.get(key) and storage.set(key, value)'],
    [/^(time|date|clock|currentTime)/i, 'Use now()'],
    [/^(rand|rng|math)/i, 'Use random.between(low, high) or random.float()'],
    [/^(id|self|me|address|(node|server|actor)(Id|Name))$/i, 'Use name'],
    [/^(logger|console|print|debug|info|warn)$/i, 'Use log.info(message), or expose(() => ({ ... }))'],
    [
      /^(peers|servers|nodes|acceptors|announce|apply|api|cache|config)$/,
      "The lab's own settings and functions are in the second argument",
    ],
  ],
}

export const timerShape: Shape = {
  title: 'A timer',
  guesses: [[/^(re(set|fresh|start|new|schedule|arm)|start|extend|postpone)/i, reset]],
  otherwise: () => 'Its only member is timer.cancel()',
}

export const handleShape: Shape = {
  title: "An actor's handle",
  guesses: [[/^(send|tell|ask|emit|post|postMessage|notify|reply|invoke|rpc)$/i, cast]],
  otherwise: (name) => `To send a message to that handler, use actor(name).cast('${name}', message)`,
}

export const storageShape: Shape = {
  title: 'storage',
  guesses: [
    [/^(del|remove|clear|unset)/i, 'To delete a key, use storage.set(key, undefined)'],
    [/^(has|contains|exists)/i, 'Use storage.get(key) !== undefined'],
    [/^(flush|sync|commit)$/i, 'storage.set(key, value) is durable at once'],
  ],
  otherwise: () => 'Use storage.get(key) and storage.set(key, value)',
}

export const randomShape: Shape = {
  title: 'random',
  guesses: [
    [/int$|integer|range|uniform/i, 'Use random.between(low, high)'],
    [/^(random|next|double|number)/i, 'Use random.float()'],
    [/^(choice|choose|sample|element|item)/i, 'Use random.pick(items)'],
  ],
}

/** For `after.cancel(timer)` and the like. */
export const functionShape = (name: string, usage: string): Shape => ({
  title: name,
  guesses: [[/^(cancel|clear|stop)/i, cancel]],
  otherwise: () => `It is a function: use ${usage}`,
})
