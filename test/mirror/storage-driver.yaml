# The class `mirrored`, as upstream's storage suites for external drivers want it described:
#   E2E_FLAGS=-storage.testdriver=$PWD/test/mirror/storage-driver.yaml SKIP='\[Disruptive\]|\[Serial\]|\[Feature:' \
#     sh test/conformance/run.sh FOLDER 'External.Storage'
StorageClass:
  FromExistingClassName: mirrored
DriverInfo:
  Name: mirrored.bramble
  SupportedSizeRange: { Min: 32Mi, Max: 2Gi }
  Capabilities:
    persistence: true
    exec: true
    fsGroup: true
    multipods: true
    controllerExpansion: true
    nodeExpansion: true
    offlineExpansion: true
    onlineExpansion: false
    readWriteOncePod: true
