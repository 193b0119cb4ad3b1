package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"syscall"

	"github.com/container-storage-interface/spec/lib/go/csi"
)

// The half that the kubelet calls. It leaves what it was told in the volume, where the test's pods read it.
type node struct{ csi.UnimplementedNodeServer }

func (node) NodeGetInfo(context.Context, *csi.NodeGetInfoRequest) (*csi.NodeGetInfoResponse, error) {
	return &csi.NodeGetInfoResponse{NodeId: os.Getenv("NODE_NAME"), AccessibleTopology: here}, nil
}

func (node) NodeGetCapabilities(context.Context, *csi.NodeGetCapabilitiesRequest) (*csi.NodeGetCapabilitiesResponse, error) {
	answer := &csi.NodeGetCapabilitiesResponse{}
	for _, one := range []csi.NodeServiceCapability_RPC_Type{
		csi.NodeServiceCapability_RPC_STAGE_UNSTAGE_VOLUME,
		csi.NodeServiceCapability_RPC_EXPAND_VOLUME,
	} {
		rpc := &csi.NodeServiceCapability_Rpc{Rpc: &csi.NodeServiceCapability_RPC{Type: one}}
		answer.Capabilities = append(answer.Capabilities, &csi.NodeServiceCapability{Type: rpc})
	}
	return answer, nil
}

func (node) NodeStageVolume(_ context.Context, asked *csi.NodeStageVolumeRequest) (*csi.NodeStageVolumeResponse, error) {
	return &csi.NodeStageVolumeResponse{}, show(data+asked.VolumeId, asked.StagingTargetPath)
}

func (node) NodeUnstageVolume(_ context.Context, asked *csi.NodeUnstageVolumeRequest) (*csi.NodeUnstageVolumeResponse, error) {
	return &csi.NodeUnstageVolumeResponse{}, hide(asked.StagingTargetPath)
}

func (node) NodePublishVolume(_ context.Context, asked *csi.NodePublishVolumeRequest) (*csi.NodePublishVolumeResponse, error) {
	if !isMounted(asked.StagingTargetPath) {
		return nil, fmt.Errorf("%s is not staged", asked.VolumeId)
	}
	if err := note(asked.VolumeId, "context", asked.VolumeContext); err != nil {
		return nil, err
	}
	return &csi.NodePublishVolumeResponse{}, show(asked.StagingTargetPath, asked.TargetPath)
}

func (node) NodeUnpublishVolume(_ context.Context, asked *csi.NodeUnpublishVolumeRequest) (*csi.NodeUnpublishVolumeResponse, error) {
	defer os.Remove(asked.TargetPath)
	return &csi.NodeUnpublishVolumeResponse{}, hide(asked.TargetPath)
}

func (node) NodeExpandVolume(_ context.Context, asked *csi.NodeExpandVolumeRequest) (*csi.NodeExpandVolumeResponse, error) {
	bytes := asked.CapacityRange.GetRequiredBytes()
	return &csi.NodeExpandVolumeResponse{CapacityBytes: bytes}, note(asked.VolumeId, "size", bytes)
}

func note(volume, file string, what any) error {
	return os.WriteFile(data+volume+"/"+file, fmt.Appendln(nil, what), 0o644)
}

func show(source, target string) error {
	if err := os.MkdirAll(target, 0o750); err != nil || isMounted(target) {
		return err
	}
	return syscall.Mount(source, target, "", syscall.MS_BIND, "")
}

func hide(target string) error {
	if !isMounted(target) {
		return nil
	}
	return syscall.Unmount(target, 0)
}

func isMounted(path string) bool {
	mounts, _ := os.ReadFile("/proc/self/mountinfo")
	return strings.Contains(string(mounts), " "+path+" ")
}
