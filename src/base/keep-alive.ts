/**
 * TCP keep-alive, for every connection that can leave the host and stay open. A peer that loses power sends no FIN or RST.
 *
 * After this much silence Node sends ten probes, one a second, so a dead peer is noticed within 30 s (client-go: 45 s). The peer's
 * kernel responds to the probes, so a slow or paused process keeps its connections.
 */
export const keepAliveIdleMs = 20_000

export function keepAlive<T extends { setKeepAlive(enable: boolean, idleMs: number): unknown }>(socket: T): T {
  socket.setKeepAlive(true, keepAliveIdleMs)
  return socket
}
