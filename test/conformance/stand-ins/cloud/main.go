// Upstream's cloud controller manager before upstream's fake cloud.
package main

import (
	"context"
	"net"
	"os"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	provider "k8s.io/cloud-provider"
	"k8s.io/cloud-provider/app"
	"k8s.io/cloud-provider/app/config"
	"k8s.io/cloud-provider/fake"
	"k8s.io/cloud-provider/names"
	"k8s.io/cloud-provider/options"
	"k8s.io/component-base/cli"
	"k8s.io/component-base/cli/flag"
)

func cloud(*config.CompletedConfig) provider.Interface {
	return &fake.Cloud{
		Exists:                   true,
		ExistsByProviderID:       true,
		EnableInstancesV2:        true,
		ExternalIP:               net.ParseIP("203.0.113.9"),
		RouteMap:                 map[string]*fake.Route{},
		OverrideInstanceMetadata: machine,
	}
}

// machine keeps the address that a Node's kubelet has named, and adds one of the cloud's.
func machine(_ context.Context, node *core.Node) (*provider.InstanceMetadata, error) {
	return &provider.InstanceMetadata{
		ProviderID: "fake://" + node.Name,
		Zone:       "cellar",
		NodeAddresses: []core.NodeAddress{
			{Type: core.NodeInternalIP, Address: node.Annotations["alpha.kubernetes.io/provided-node-ip"]},
			{Type: core.NodeExternalIP, Address: "203.0.113.7"},
		},
	}, nil
}

func main() {
	settings, err := options.NewCloudControllerManagerOptions()
	if err != nil {
		panic(err)
	}
	os.Exit(cli.Run(app.NewCloudControllerManagerCommand(
		settings, cloud, app.DefaultInitFuncConstructors, names.CCMControllerAliases(), flag.NamedFlagSets{}, wait.NeverStop)))
}
