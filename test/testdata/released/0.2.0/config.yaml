# Written by Ansible (role bramble).
name: "c1"
role: control
token: "bramble1.aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa.84vqfn.q2hvnluki3xue9o4"
clusterName: "home"
addresses:
  node: "192.168.1.51"
  api: "192.168.1.50"
interface: "eth0"
labels: {"room": "living room"}
taints: []
evictionHard: "memory.available<100Mi,pid.available<5%"
watchdogSeconds: 60
allowedUnsafeSysctls: ["net.ipv4.ip_forward"]
apiNames: ["k8s.example.org"]
clusterCidr: "10.42.0.0/16"
serviceCidr: "10.43.0.0/16"
clusterDomain: "cluster.local"
apiServerFlags: ["--oidc-client-id=bramble"]
