package main

import (
	"context"
	"os"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/protobuf/types/known/timestamppb"
)

// The half that upstream's sidecars call.
type controller struct {
	csi.UnimplementedControllerServer
}

func (controller) ControllerGetCapabilities(context.Context, *csi.ControllerGetCapabilitiesRequest) (*csi.ControllerGetCapabilitiesResponse, error) {
	answer := &csi.ControllerGetCapabilitiesResponse{}
	for _, one := range []csi.ControllerServiceCapability_RPC_Type{
		csi.ControllerServiceCapability_RPC_CREATE_DELETE_VOLUME,
		csi.ControllerServiceCapability_RPC_CREATE_DELETE_SNAPSHOT,
		csi.ControllerServiceCapability_RPC_CLONE_VOLUME,
		csi.ControllerServiceCapability_RPC_EXPAND_VOLUME,
		csi.ControllerServiceCapability_RPC_GET_CAPACITY,
	} {
		rpc := &csi.ControllerServiceCapability_Rpc{Rpc: &csi.ControllerServiceCapability_RPC{Type: one}}
		answer.Capabilities = append(answer.Capabilities, &csi.ControllerServiceCapability{Type: rpc})
	}
	return answer, nil
}

func (controller) CreateVolume(_ context.Context, asked *csi.CreateVolumeRequest) (*csi.CreateVolumeResponse, error) {
	source := asked.VolumeContentSource
	return &csi.CreateVolumeResponse{Volume: &csi.Volume{
		VolumeId:           asked.Name,
		CapacityBytes:      asked.CapacityRange.GetRequiredBytes(),
		ContentSource:      source,
		AccessibleTopology: []*csi.Topology{here},
	}}, makeFolder(asked.Name, source.GetSnapshot().GetSnapshotId()+source.GetVolume().GetVolumeId())
}

func (controller) DeleteVolume(_ context.Context, asked *csi.DeleteVolumeRequest) (*csi.DeleteVolumeResponse, error) {
	return &csi.DeleteVolumeResponse{}, os.RemoveAll(data + asked.VolumeId)
}

func (controller) CreateSnapshot(_ context.Context, asked *csi.CreateSnapshotRequest) (*csi.CreateSnapshotResponse, error) {
	snapshot := &csi.Snapshot{SnapshotId: asked.Name, SourceVolumeId: asked.SourceVolumeId, CreationTime: timestamppb.Now(), ReadyToUse: true}
	return &csi.CreateSnapshotResponse{Snapshot: snapshot}, makeFolder(asked.Name, asked.SourceVolumeId)
}

func (controller) DeleteSnapshot(_ context.Context, asked *csi.DeleteSnapshotRequest) (*csi.DeleteSnapshotResponse, error) {
	return &csi.DeleteSnapshotResponse{}, os.RemoveAll(data + asked.SnapshotId)
}

func (controller) ControllerExpandVolume(_ context.Context, asked *csi.ControllerExpandVolumeRequest) (*csi.ControllerExpandVolumeResponse, error) {
	return &csi.ControllerExpandVolumeResponse{CapacityBytes: asked.CapacityRange.GetRequiredBytes(), NodeExpansionRequired: true}, nil
}

func (controller) GetCapacity(context.Context, *csi.GetCapacityRequest) (*csi.GetCapacityResponse, error) {
	return &csi.GetCapacityResponse{AvailableCapacity: 1 << 30}, nil
}

// Makes a folder, as a copy of another if one is named. Calls may come twice.
func makeFolder(id, from string) error {
	if _, err := os.Stat(data + id); err == nil || from == "" {
		return os.MkdirAll(data+id, 0o755)
	}
	return os.CopyFS(data+id, os.DirFS(data+from))
}
