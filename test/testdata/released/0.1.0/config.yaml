# Written by Ansible (role bramble).
name: "w2"
role: worker
token: "bramble1.aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa.84vqfn.q2hvnluki3xue9o4"
clusterName: "bramble"
addresses:
  api: "192.168.1.50"
labels: {"example.com/disk": "nvme", "floor": 2}
apiNames: []
clusterCidr: "10.244.0.0/16"
serviceCidr: "10.96.0.0/12"
clusterDomain: "cluster.local"
