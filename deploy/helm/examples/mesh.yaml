# Values for Istio and Linkerd. You can omit the lines for the mesh that you do not use.
#
# The Jobs stay out of the mesh, because a Job never finishes while an ordinary sidecar is running, and
# its init containers start before that sidecar. The admin port and the peer port bypass the nodes'
# proxies, because a stopping node needs both for up to 90 seconds, and a proxy can exit sooner. The cluster
# secret protects the peer port, but only the chart's `tls` values encrypt the admin port. A pod in the
# mesh that calls the admin port must exclude it from its own proxy too.
#
# The chart's network policy admits only Squorum's own ports. If your mesh connects to another port, such
# as 15008 in Istio's ambient mode, admit it in a second policy.
podAnnotations:
  traffic.sidecar.istio.io/excludeInboundPorts: "9325,9326"
  traffic.sidecar.istio.io/excludeOutboundPorts: "9325,9326"
  config.linkerd.io/skip-inbound-ports: "9325,9326"
  config.linkerd.io/skip-outbound-ports: "9325,9326"
jobs:
  podLabels:
    sidecar.istio.io/inject: "false"
  podAnnotations:
    linkerd.io/inject: disabled
