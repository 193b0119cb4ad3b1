# Written by Ansible. The cluster takes it into the ConfigMap kube-system/bramble-network when it changes.
loadBalancerAddresses: "192.168.1.200-192.168.1.219"
acmeEmail: ""
acmeDirectory: ""
acmeDnsHook: ""
acmeAuthority: ""
dnsRecords: |
  nas.home 192.168.1.5 192.168.1.6
dnsForwarders: |
