/** The query and path parameters of the API's operations. */

export interface Parameter {
  readonly name: string
  readonly in: 'path' | 'query'
  readonly type: 'string' | 'boolean' | 'integer'
  readonly description: string
}

const query = (type: Parameter['type'], name: string, description: string): Parameter => ({ name, in: 'query', type, description })

/** Returns a path parameter. Path parameters are always required. */
export function pathParameter(name: string, description: string): Parameter {
  return { name, in: 'path', type: 'string', description }
}

export const pretty = query('string', 'pretty', "If 'true', the response is indented. This is the default for browsers, curl and wget.")

/** The parameters of list and watch requests. */
export const listParameters: readonly Parameter[] = [
  query('boolean', 'allowWatchBookmarks', 'Requests BOOKMARK events, which report the progress of a watch. Ignored unless watching.'),
  query('string', 'continue', 'The token from the previous page of a list. Requests the next page.'),
  query('string', 'fieldSelector', 'A selector to restrict the list of returned objects by their fields. Defaults to everything.'),
  query('string', 'labelSelector', 'A selector to restrict the list of returned objects by their labels. Defaults to everything.'),
  query('integer', 'limit', 'The maximum number of objects in a page of the list. Use continue to get the rest.'),
  query('string', 'resourceVersion', 'Constrains the resource versions that the request may be served from. Defaults to the most recent.'),
  query('string', 'resourceVersionMatch', 'How resourceVersion applies to lists: Exact or NotOlderThan.'),
  query(
    'boolean',
    'sendInitialEvents',
    'Begins a watch with ADDED events for the current state, closed by a BOOKMARK. Needs resourceVersionMatch.',
  ),
  query('string', 'shardSelector', 'Restricts the list of returned objects to ranges of a hash of their identity.'),
  query('integer', 'timeoutSeconds', 'The maximum duration of a list or watch.'),
  query('boolean', 'watch', 'Returns a stream of changes to the described resources instead of a list.'),
]

/** The parameters of the deprecated watch paths. */
export const watchListParameters: readonly Parameter[] = [...listParameters, pretty]

const dryRun = query('string', 'dryRun', "'All' runs every stage of the request and stores nothing.")

/** The parameters of create, update and patch. */
export const writeParameters: readonly Parameter[] = [
  dryRun,
  query('string', 'fieldManager', 'The name of the actor that makes these changes: at most 128 printable characters.'),
  query('string', 'fieldValidation', 'How to handle unknown and duplicate fields: Ignore, Warn (the default) or Strict.'),
]

/** An additional parameter of patch. */
export const force = query('boolean', 'force', 'Takes ownership of conflicting fields from other field managers. Only for apply patches.')

/** The parameters of delete, an alternative to a DeleteOptions body. */
export const deleteParameters: readonly Parameter[] = [
  dryRun,
  query('integer', 'gracePeriodSeconds', "The grace period in seconds. Zero deletes the object immediately. Defaults to the object's own."),
  query(
    'boolean',
    'ignoreStoreReadErrorWithClusterBreakingPotential',
    'Deletes an object that cannot be read from the store, ignoring its finalizers.',
  ),
  query('boolean', 'orphanDependents', 'Deprecated: use propagationPolicy.'),
  query('string', 'propagationPolicy', 'How dependents are garbage collected: Orphan, Background or Foreground.'),
]

export const logParameters: readonly Parameter[] = [
  query('string', 'container', 'The container to read the log of. Optional if the pod has one container.'),
  query('boolean', 'follow', 'Streams the log as it grows. Defaults to false.'),
  query('boolean', 'insecureSkipTLSVerifyBackend', 'Reads the log without verifying the serving certificate of the kubelet.'),
  query('integer', 'limitBytes', 'The maximum number of bytes to return.'),
  query('boolean', 'previous', 'Returns the log of the previous, terminated container. Defaults to false.'),
  query('integer', 'sinceSeconds', 'Returns only the lines of the last given number of seconds.'),
  query('string', 'stream', 'The stream to return: All, Stdout or Stderr.'),
  query('integer', 'tailLines', 'The number of lines to return from the end of the log.'),
  query('boolean', 'timestamps', 'Prefixes each line with a timestamp. Defaults to false.'),
]

const stream = (what: string, fallback: string): Parameter =>
  query('boolean', what, `Whether ${what} is connected. Defaults to ${fallback}.`)
const container = query('string', 'container', 'The container to connect to. Defaults to the only one.')
const tty = query('boolean', 'tty', 'Whether a terminal is allocated. Defaults to false.')
const proxied = [query('string', 'path', 'The URL path to request through the proxy.')]

/** The parameters of connect subresources, by options kind. */
export const connectParameters: Readonly<Record<string, readonly Parameter[]>> = {
  PodExecOptions: [
    query('string', 'command', 'The command to run, with one parameter per argument. It does not run in a shell.'),
    container,
    stream('stderr', 'false'),
    stream('stdin', 'false'),
    stream('stdout', 'false'),
    tty,
  ],
  PodAttachOptions: [container, stream('stderr', 'true'), stream('stdin', 'false'), stream('stdout', 'true'), tty],
  PodPortForwardOptions: [query('integer', 'ports', 'The ports to forward. Needed over WebSockets.')],
  PodProxyOptions: proxied,
  ServiceProxyOptions: proxied,
  NodeProxyOptions: proxied,
}
