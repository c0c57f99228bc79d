apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
address: 10.77.0.1
# Only the cluster's own network reaches this address.
authentication: { anonymous: { enabled: true }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
cgroupDriver: cgroupfs
enforceNodeAllocatable: []
failSwapOn: false
protectKernelDefaults: true
oomScoreAdj: 0
clusterDNS: [10.77.0.1]
clusterDomain: cluster.local
resolvConf: ''
volumePluginDir: /run/volume-plugins
# A deleted image could not be pulled again.
imageGCHighThresholdPercent: 100
evictionHard: { memory.available: 100Mi }
# A changed Secret reaches its pods within this time; the default is a minute.
syncFrequency: 10s
