/** The configuration of the actor that keeps a control-plane host's routes to pods. */
export interface RoutesConfig {
  readonly podSubnet: string
}
