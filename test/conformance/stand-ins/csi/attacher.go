package main

import (
	"context"
	"encoding/json"
	"flag"
	"time"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	storage "k8s.io/api/storage/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"
)

type object = map[string]any

type attacher struct {
	api    kubernetes.Interface
	driver csi.ControllerClient
	// What was asked of the driver, by VolumeAttachment: its volume may be gone before it is.
	asked map[string]*csi.ControllerUnpublishVolumeRequest
}

// runAttacher has the driver attach and detach what its VolumeAttachments ask for, and writes the result into them.
func runAttacher() {
	klog.InitFlags(nil)
	address := flag.String("csi-address", "", "the driver's socket")
	flag.String("feature-gates", "", "not used")
	flag.Parse()
	ctx := context.Background()
	link := must(grpc.NewClient("unix://"+*address, grpc.WithTransportCredentials(insecure.NewCredentials())))
	name := must(csi.NewIdentityClient(link).GetPluginInfo(ctx, &csi.GetPluginInfoRequest{}, grpc.WaitForReady(true))).Name
	api := kubernetes.NewForConfigOrDie(must(rest.InClusterConfig()))
	self := attacher{api, csi.NewControllerClient(link), map[string]*csi.ControllerUnpublishVolumeRequest{}}
	watches := informers.NewSharedInformerFactory(api, 0)
	attachments := watches.Storage().V1().VolumeAttachments().Lister()
	watches.Start(ctx.Done())
	for range time.Tick(time.Second) {
		for _, one := range must(attachments.List(labels.Everything())) {
			var err error
			switch {
			case one.Spec.Attacher != name:
			case one.DeletionTimestamp != nil:
				err = self.detach(ctx, one)
			case !one.Status.Attached:
				err = self.attach(ctx, one)
			}
			if err != nil {
				klog.ErrorS(err, "will try again", "attachment", one.Name)
			}
		}
	}
}

func (a attacher) attach(ctx context.Context, one *storage.VolumeAttachment) error {
	volume, err := a.api.CoreV1().PersistentVolumes().Get(ctx, *one.Spec.Source.PersistentVolumeName, meta.GetOptions{})
	if err != nil {
		return err
	}
	node, err := a.api.StorageV1().CSINodes().Get(ctx, one.Spec.NodeName, meta.GetOptions{})
	if err != nil {
		return err
	}
	request := &csi.ControllerPublishVolumeRequest{
		VolumeId: volume.Spec.CSI.VolumeHandle,
		VolumeCapability: &csi.VolumeCapability{
			AccessType: &csi.VolumeCapability_Mount{Mount: &csi.VolumeCapability_MountVolume{}},
			AccessMode: &csi.VolumeCapability_AccessMode{Mode: csi.VolumeCapability_AccessMode_SINGLE_NODE_WRITER},
		},
	}
	for _, driver := range node.Spec.Drivers {
		if driver.Name == one.Spec.Attacher {
			request.NodeId = driver.NodeID
		}
	}
	if err := a.patch(ctx, one, object{"metadata": object{"finalizers": []string{"bramble.test/attached"}}}); err != nil {
		return err
	}
	answer, err := a.driver.ControllerPublishVolume(ctx, request)
	result := object{"attached": true, "attachmentMetadata": answer.GetPublishContext(), "attachError": nil}
	if err == nil {
		a.asked[one.Name] = &csi.ControllerUnpublishVolumeRequest{VolumeId: request.VolumeId, NodeId: request.NodeId}
	} else {
		result = object{"attachError": object{"message": err.Error(), "errorCode": int(status.Code(err))}}
	}
	return a.patch(ctx, one, object{"status": result}, "status")
}

func (a attacher) detach(ctx context.Context, one *storage.VolumeAttachment) error {
	if request := a.asked[one.Name]; request != nil {
		if _, err := a.driver.ControllerUnpublishVolume(ctx, request); err != nil {
			return err
		}
		delete(a.asked, one.Name)
	}
	return a.patch(ctx, one, object{"metadata": object{"finalizers": nil}})
}

func (a attacher) patch(ctx context.Context, one *storage.VolumeAttachment, body object, subresource ...string) error {
	_, err := a.api.StorageV1().VolumeAttachments().Patch(
		ctx, one.Name, types.MergePatchType, must(json.Marshal(body)), meta.PatchOptions{}, subresource...)
	return err
}
