# Copy to bramble.yaml and write down your boards. docs/settings.md has all settings; `bramble apply` brings changes to the cluster.
network: 192.168.1.0/24 # your home's: addresses outside it are refused
# router: 192.168.1.1 # only in a network without DHCP: such cards cannot follow a new router
# All addresses below must lie outside the range that your router gives out.
api: 192.168.1.50 # kubectl speaks to this one, whichever board holds it
loadBalancer: 192.168.1.200-192.168.1.219 # for Services that your home is to reach
defaultClass: mirrored # claims outlive their board (docs/mirrored.md); write local for one board, or for boards on Wi-Fi
user: pi # who logs in to the boards
# For cards of `bramble flash`; cards that you made in Raspberry Pi Imager need none of it.
# sshKeys: ['a line of ~/.ssh/id_ed25519.pub']
# timezone: Europe/Berlin
# wifi: { name: 'home', password: 'your password', country: DE }
release: dist/bramble-arm64.tar.gz # made by: npm run release
boards:
  c1: { role: control, address: 192.168.1.51 } # 1, 3, 5 or 7 of these; the first founds the cluster
  c2: { role: control, address: 192.168.1.52 }
  c3: { role: control, address: 192.168.1.53 }
  w1: { role: worker, address: 192.168.1.61 }
  w2:
    role: worker
    address: 192.168.1.62
    labels: { example.com/disk: nvme }
