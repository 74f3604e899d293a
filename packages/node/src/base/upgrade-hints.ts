// Tells operators what to do about a node that is too old (docs/operations/upgrade.md, "Upgrade from an older release").

export const UPGRADE_CLUSTER =
  'the new release does not work beside 0.4.0 or older; upgrade all nodes to 0.5.0 first, or stop all nodes and start them on the new release'
export const UPGRADE_NODE = 'the cluster uses features that its release does not support; upgrade it'
export const UPGRADE_FOR_LONG_LOG =
  'its release does not work beside a node that has written 2^21 log segments; upgrade it'
