package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.dockerjava.api.command.InspectVolumeResponse;
import com.github.dockerjava.api.command.ListVolumesResponse;
import com.github.dockerjava.api.model.Container;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.docker.DockerJson.ServiceModel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests whether mounts are classified as local data, shared data or no data. The fake host has the mount table
 * below and two existing volumes: {@code plain} on its own disk, and {@code external} on NFS.
 */
class MountClassifierTest {
    private String mountTable = """
            nas:/pi1 / nfs rw 0 0
            nas:/all /mnt/nas nfs4 rw 0 0
            /dev/sdb /mnt/nas/disk ext4 rw 0 0
            //nas/media /mnt/my\\040media cifs rw 0 0
            localhost:/gv0 /mnt/gluster fuse.glusterfs rw 0 0
            10.0.0.1:/ /var/data ceph rw 0 0
            systemd-1 /mnt/idle autofs rw 0 0
            systemd-1 /mnt/usb autofs rw 0 0
            /dev/sdc /mnt/usb ext4 rw 0 0
            a:b /mnt/pool fuse.mergerfs rw 0 0
            """;

    private MountClassifier classifier() throws IOException {
        ListVolumesResponse volumes = DockerJson.JSON.readValue("""
                {"Volumes":[{"Name":"plain","Mountpoint":"/docker/volumes/plain/_data","Options":null},
                            {"Name":"external","Options":{"type":"nfs"}}]}""", ListVolumesResponse.class);
        Map<String, InspectVolumeResponse> byName = new LinkedHashMap<>();
        volumes.getVolumes().forEach(volume -> byName.put(volume.getName(), volume));
        return new MountClassifier(MountTable.parse(mountTable), _ -> byName, (_, _) -> byName);
    }

    /** Classifies a service with this value of the label {@code holdfast.data} and a mount with these JSON fields. */
    private DataLocation classifyService(String label, String mount) throws IOException {
        return classifier().classify(DockerJson.JSON.readValue("""
                {"Spec":{"Labels":{"holdfast.data":"%s"},"TaskTemplate":{"ContainerSpec":{"Mounts":[{%s}]}}}}
                """.formatted(label, mount), ServiceModel.class));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            LOCAL  | /srv/db,/development,/run/media/disk,/etc/letsencrypt,/tmp/db,/var/lib/docker/volumes/db/_data
            LOCAL  | /mnt,/mnt/nas2,/mnt/nas/disk/db,/mnt/nas/../db,/mnt/usb/db,/mnt/pool/db
            SHARED | /mnt/nas,/mnt/nas/db/,/mnt/my media/a,/mnt/gluster/{{.Task.Slot}},/var/data/db,/mnt/idle/db
            NONE   | /var/run/docker.sock,/tmp/app.sock,/dev/net/tun,/run/dbus,/etc/localtime,/lib/modules
            NONE   | /,/tmp,/var/log/traefik,/var/lib/docker/,/var/lib/docker/volumes,/usr/bin/docker
            """)
    void classifiesWritableBindMountByPath(DataLocation expected, String paths) throws IOException {
        for (String path : paths.split(",", -1)) {
            assertThat(classifyService("", "\"Type\":\"bind\",\"Source\":\"" + path + "\""))
                    .as(path)
                    .isEqualTo(expected);
        }
    }

    /** Docker ignores the declared options of the volumes that exist already, {@code plain} and {@code external}. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # data | volume name      | driver            | driver options
            LOCAL  | db               | ''                | ''
            LOCAL  | db{{.Task.Slot}} | local             | ''
            NONE   | db{{.Task.ID}}   | ''                | ''
            NONE   | ''               | ''                | ''
            NONE   | db               | ''                | "type":"tmpfs"
            SHARED | db               | ''                | "type":"nfs"
            SHARED | db               | local             | "type":"cifs"
            LOCAL  | plain            | ''                | "type":"nfs"
            SHARED | external         | ''                | ''
            LOCAL  | db               | ''                | "type":"ext4","device":"/dev/sdb"
            LOCAL  | db               | ''                | "type":"nfs","o":"bind","device":"/srv/db"
            SHARED | db               | ''                | "type":"none","o":"rw,bind","device":"/mnt/gluster/db"
            SHARED | db               | glusterfs:latest  | ''
            SHARED | db               | rexray/ebs        | ''
            LOCAL  | db               | local-persist     | "mountpoint":"/srv/db"
            SHARED | db               | local-persist     | "mountpoint":"/mnt/nas/db"
            """)
    void classifiesVolumeByDriverAndOptions(DataLocation expected, String name, String driver, String options)
            throws IOException {
        String mount = """
                "Type":"volume","Source":"%s","VolumeOptions":{"DriverConfig":{"Name":"%s","Options":{%s}}}""".formatted(name, driver, options);
        assertThat(classifyService("", mount)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # data | label  | mount
            LOCAL | ''      | "Type":"volume","Source":"db","ReadOnly":true
            NONE  | ''      | "Type":"bind","Source":"/srv/conf","ReadOnly":true
            NONE  | movable | "Type":"bind","Source":"/srv/db"
            NONE  | ''      | "Type":"tmpfs"
            NONE  | ''      | "Source":"sockets","Target":"/var/run"
            NONE  | ''      | "Source":"sockets","Target":"/run/proxy/"
            LOCAL | ''      | "Source":"db","Target":"/runner"
            LOCAL | ''      | "Source":"db","Target":"/run/media/disk"
            LOCAL | ''      | "Source":"keys","Target":"/run/secrets"
            NONE  | ''      | "Type":"cluster","Source":"db"
            LOCAL | ''      | "Type":"future","Source":"db"
            # With one shared and one local mount, the local one decides.
            LOCAL | ''      | "Source":"external"},{"Source":"db"
            """)
    void considersMountTypeTargetAndMovableLabel(DataLocation expected, String label, String mount) throws IOException {
        assertThat(classifyService(label, mount)).isEqualTo(expected);
    }

    /** Docker's data root is {@code /docker}. Daemons cannot share a data root, even if it is on a NAS. */
    @ParameterizedTest
    @CsvSource({"/docker/volumes, SHARED", "/docker/volumes/db, SHARED", "/docker, LOCAL"})
    void treatsVolumeDirectoryOnNasAsSharedButNotWholeDataRoot(String mountPoint, DataLocation expected)
            throws IOException {
        mountTable = "nas:/a " + mountPoint + " nfs rw 0 0";
        assertThat(classifyService("", "\"Source\":\"db\"")).isEqualTo(expected);
    }

    /**
     * The container belongs to "task7". A volume that is anonymous or named after the task is of no use to the next
     * task.
     */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            NONE   | "Name":"ANONYMOUS","Driver":"local"
            NONE   | "Name":"db.1.task7","Driver":"local"
            LOCAL  | "Name":"plain","Driver":"local"
            NONE   | "Name":"plain","Driver":"local","Destination":"/var/run"
            SHARED | "Name":"external","Driver":"local"
            SHARED | "Source":"/mnt/nas/db","RW":true
            LOCAL  | "Source":"/srv/db","RW":true
            NONE   | "Source":"/srv/db","RW":false
            NONE   | "Type":"tmpfs","Source":"","RW":true
            """)
    void classifiesMountsOfRunningContainer(DataLocation expected, String mount) throws IOException {
        String container = """
                {"Labels":{"com.docker.swarm.task.id":"task7"},"Mounts":[{%s}]}""".formatted(mount.replace("ANONYMOUS", "0f".repeat(32)));
        assertThat(classifier().classify(DockerJson.JSON.readValue(container, Container.class)))
                .isEqualTo(expected);
    }

    @Test
    void followsSymbolicLinks(@TempDir Path directory) throws IOException {
        Files.createSymbolicLink(directory.resolve("data"), Path.of("/mnt/nas"));
        Files.createSymbolicLink(directory.resolve("loop"), Path.of("loop"));
        assertThat(MountTable.parse(mountTable).isShared(directory + "/data/db"))
                .isTrue();
        assertThat(MountTable.parse(mountTable).isShared(directory + "/loop/db"))
                .isFalse();
    }
}
