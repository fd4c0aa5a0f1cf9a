using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace RedisLocking.Cli.Processes;

/// <summary>
/// Declares the POSIX functions that .NET doesn't expose, for starting a process in a new session and signaling a process group. The constants are valid
/// for Linux (glibc and musl) and macOS.
/// </summary>
[UnsupportedOSPlatform("windows")]
internal static partial class Posix
{
    // The signals SIGHUP, SIGINT, SIGQUIT, SIGKILL, SIGPIPE and SIGTERM.
    public const int SigHup = 1;
    public const int SigInt = 2;
    public const int SigQuit = 3;
    public const int SigKill = 9;
    public const int SigPipe = 13;
    public const int SigTerm = 15;

    // The errno values ENOENT, EINTR and ENOEXEC.
    public const int NoSuchFile = 2;
    public const int Interrupted = 4;
    public const int ExecFormatError = 8;

    // The mode X_OK of access().
    public const int ExecuteAccess = 1;

    // The flags POSIX_SPAWN_SETSIGDEF and POSIX_SPAWN_SETSIGMASK.
    public const short SetSignalDefaults = 4;
    public const short SetSignalMask = 8;

    // The signals SIGUSR1, SIGUSR2 and SIGCONT, and the flag POSIX_SPAWN_SETSID, whose values depend on the operating system.
    public static readonly int SigUsr1 = OperatingSystem.IsMacOS() ? 30 : 10;
    public static readonly int SigUsr2 = OperatingSystem.IsMacOS() ? 31 : 12;
    public static readonly int SigCont = OperatingSystem.IsMacOS() ? 19 : 18;
    public static readonly short SetSession = OperatingSystem.IsMacOS() ? (short)0x400 : (short)0x80;

    [LibraryImport("libc", EntryPoint = "posix_spawn", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Spawn(out int pid, string path, nint fileActions, nint attributes, nint[] arguments, nint[] environment);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_init")]
    public static partial int AttributesInit(nint attributes);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_destroy")]
    public static partial int AttributesDestroy(nint attributes);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_setflags")]
    public static partial int AttributesSetFlags(nint attributes, short flags);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_setsigdefault")]
    public static partial int AttributesSetSignalDefaults(nint attributes, nint signals);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_setsigmask")]
    public static partial int AttributesSetSignalMask(nint attributes, nint signals);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_init")]
    public static partial int ActionsInit(nint actions);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_destroy")]
    public static partial int ActionsDestroy(nint actions);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_adddup2")]
    public static partial int ActionsDuplicate(nint actions, SafeHandle from, int to);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_addopen", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int ActionsOpen(nint actions, int to, string path, int flags, uint mode);

    [LibraryImport("libc", EntryPoint = "sigemptyset")]
    public static partial int EmptySignalSet(nint signals);

    [LibraryImport("libc", EntryPoint = "sigfillset")]
    public static partial int FillSignalSet(nint signals);

    [LibraryImport("libc", EntryPoint = "sigaddset")]
    public static partial int AddSignal(nint signals, int signal);

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    public static partial int SendSignal(int pid, int signal);

    [LibraryImport("libc", EntryPoint = "waitpid", SetLastError = true)]
    public static partial int Wait(int pid, out int status, int options);

    [LibraryImport("libc", EntryPoint = "access", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Access(string path, int mode);
}
