using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace RedisLocking.Cli.Processes;

/// <summary>
/// Starts a program in a new session, and therefore in a new process group. The whole group can then be signaled, and doesn't receive signals from the
/// terminal. .NET's <c>Process</c> supports neither.
/// </summary>
[UnsupportedOSPlatform("windows")]
internal sealed class ProcessSpawner : IDisposable
{
    // This is larger than the structs on all supported systems. The largest is glibc's, with 336 bytes.
    private const int StructSize = 1024;
    private const int WriteOnly = 1;
    private const int StandardInput = 0;
    private const int StandardOutput = 1;
    private const int StandardError = 2;

    private readonly nint _attributes = AllocateStruct();
    private readonly nint _actions = AllocateStruct();
    private readonly nint _signals = AllocateStruct();
    private readonly List<nint> _strings = [];
    private short _flags = Posix.SetSession;

    public ProcessSpawner()
    {
        ThrowIfError(Posix.AttributesInit(_attributes));
        ThrowIfError(Posix.ActionsInit(_actions));
    }

    /// <summary>
    /// Restores the default action of a signal. .NET ignores SIGPIPE. If the program inherited that, a write to a closed pipe, as in <c>yes | head</c>,
    /// would fail with an error instead of silently terminating the writer.
    /// </summary>
    public ProcessSpawner WithDefaultAction(int signal)
    {
        ThrowIfError(Posix.EmptySignalSet(_signals));
        ThrowIfError(Posix.AddSignal(_signals, signal));
        ThrowIfError(Posix.AttributesSetSignalDefaults(_attributes, _signals));
        _flags |= Posix.SetSignalDefaults;
        return this;
    }

    /// <summary>Blocks all signals for the program except SIGKILL and SIGSTOP, which can't be blocked.</summary>
    public ProcessSpawner WithAllSignalsBlocked()
    {
        ThrowIfError(Posix.FillSignalSet(_signals));
        ThrowIfError(Posix.AttributesSetSignalMask(_attributes, _signals));
        _flags |= Posix.SetSignalMask;
        return this;
    }

    /// <summary>Redirects the standard input of the program to the given handle, and discards its output.</summary>
    public ProcessSpawner WithInput(SafeHandle input)
    {
        ThrowIfError(Posix.ActionsDuplicate(_actions, input, StandardInput));
        ThrowIfError(Posix.ActionsOpen(_actions, StandardOutput, "/dev/null", WriteOnly, mode: 0));
        ThrowIfError(Posix.ActionsOpen(_actions, StandardError, "/dev/null", WriteOnly, mode: 0));
        return this;
    }

    /// <summary>Starts the program.</summary>
    /// <returns>The ID of the process and its group, an errno or 0, and a task for the exit code.</returns>
    public (int Pid, int Error, Task<int> Exited) Start(string path, List<byte[]> arguments, List<byte[]> environment)
    {
        ThrowIfError(Posix.AttributesSetFlags(_attributes, _flags));
        var argv = ToNativeStrings(arguments);
        var envp = ToNativeStrings(environment);
        return ChildReaper.Start(() =>
        {
            var error = Posix.Spawn(out var pid, path, _actions, _attributes, argv, envp);
            return (pid, error);
        });
    }

    public unsafe void Dispose()
    {
        _ = Posix.AttributesDestroy(_attributes);
        _ = Posix.ActionsDestroy(_actions);
        NativeMemory.Free((void*)_attributes);
        NativeMemory.Free((void*)_actions);
        NativeMemory.Free((void*)_signals);
        foreach (var pointer in _strings)
            NativeMemory.Free((void*)pointer);
    }

    // Creates a C string array: each string is null-terminated, and the array ends with a null pointer.
    private unsafe nint[] ToNativeStrings(List<byte[]> strings)
    {
        var pointers = new nint[strings.Count + 1];
        for (var index = 0; index < strings.Count; index++)
        {
            pointers[index] = (nint)NativeMemory.AllocZeroed((nuint)strings[index].Length + 1);
            _strings.Add(pointers[index]);
            Marshal.Copy(strings[index], 0, pointers[index], strings[index].Length);
        }

        return pointers;
    }

    private static unsafe nint AllocateStruct() => (nint)NativeMemory.AllocZeroed(StructSize);

    private static void ThrowIfError(int error)
    {
        if (error != 0)
            throw new Win32Exception(error);
    }
}
