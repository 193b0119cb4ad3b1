# Copy to inventory.yml and write down your boards. Every variable there is stands, with its meaning, in
# docs/settings.md.
all:
  vars:
    ansible_user: pi # the user that you made in Raspberry Pi Imager
    # A free address in your network, outside the router's DHCP range: kubectl speaks to it, whichever board holds it.
    bramble_api_address: 192.168.1.50
    # Free addresses as well, for Services that your home is to reach.
    bramble_load_balancer_addresses: 192.168.1.200-192.168.1.219
    # The release to copy to the boards; the path is relative to ansible/ (or absolute).
    bramble_release: ../dist/bramble-arm64.tar.gz # made by: npm run release
control: # 1, 3, 5 or 7 boards; the first founds the cluster
  hosts:
    c1: { ansible_host: 192.168.1.51 }
    c2: { ansible_host: 192.168.1.52 }
    c3: { ansible_host: 192.168.1.53 }
workers:
  hosts:
    w1: { ansible_host: 192.168.1.61 }
    w2:
      ansible_host: 192.168.1.62
      bramble_labels: { example.com/disk: nvme }
