package main

import (
	"context"
	"flag"
	"io"
	"net"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"k8s.io/klog/v2"
	"k8s.io/kubernetes/test/e2e/storage/drivers/csi-test/driver"
	"k8s.io/kubernetes/test/e2e/storage/drivers/csi-test/mock/service"
)

// runDriver serves upstream's mock driver on a socket. With -proxy-endpoint it hands the socket's callers to a driver that runs
// inside the test program, which connects to that port.
func runDriver() {
	klog.InitFlags(nil)
	var config service.Config
	endpoint := flag.String("endpoint", "", "the socket")
	proxy := flag.String("proxy-endpoint", "", "tcp://:PORT")
	attaches := flag.Bool("enable-attach", false, "")
	flag.StringVar(&config.DriverName, "drivername", "", "")
	flag.BoolVar(&config.EnableTopology, "enable-topology", false, "")
	flag.Int64Var(&config.AttachLimit, "attach-limit", 0, "")
	flag.BoolVar(&config.NodeExpansionRequired, "node-expand-required", false, "")
	flag.String("nodeid", "", "not used")
	flag.String("statedir", "", "not used")
	flag.Parse()
	config.DisableAttach = !*attaches

	_ = os.Remove(*endpoint)
	socket := must(net.Listen("unix", *endpoint))
	defer socket.Close()
	if *proxy != "" {
		go pair(socket, must(net.Listen("tcp", strings.TrimPrefix(*proxy, "tcp://"))))
	} else {
		mock := service.New(config)
		servers := driver.CSIDriverServers{Controller: mock, Identity: mock, Node: withInline{mock}}
		must(0, driver.NewCSIDriver(&servers).Start(socket, nil))
	}
	ended := make(chan os.Signal, 1)
	signal.Notify(ended, syscall.SIGTERM)
	<-ended
}

// withInline adds the volumes that a pod itself describes, at which the mock driver crashes.
type withInline struct{ csi.NodeServer }

func isInline(volumeID string) bool { return strings.HasPrefix(volumeID, "csi-") }

func (w withInline) NodePublishVolume(ctx context.Context, r *csi.NodePublishVolumeRequest) (*csi.NodePublishVolumeResponse, error) {
	if isInline(r.VolumeId) {
		return &csi.NodePublishVolumeResponse{}, os.MkdirAll(r.TargetPath, 0o755)
	}
	return w.NodeServer.NodePublishVolume(ctx, r)
}

func (w withInline) NodeUnpublishVolume(ctx context.Context, r *csi.NodeUnpublishVolumeRequest) (*csi.NodeUnpublishVolumeResponse, error) {
	if isInline(r.VolumeId) {
		return &csi.NodeUnpublishVolumeResponse{}, os.RemoveAll(r.TargetPath)
	}
	return w.NodeServer.NodeUnpublishVolume(ctx, r)
}

func pair(callers, drivers net.Listener) {
	for {
		caller, err := callers.Accept()
		if err != nil {
			return
		}
		served := must(drivers.Accept())
		go pass(caller, served)
		go pass(served, caller)
	}
}

func pass(to, from net.Conn) {
	_, _ = io.Copy(to, from)
	to.Close()
}
