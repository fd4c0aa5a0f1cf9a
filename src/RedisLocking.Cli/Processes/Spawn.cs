using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace RedisLocking.Cli.Processes;

/// <summary>
/// Starts a program in a new session, and therefore in a new process group. The whole group can then be signaled, and doesn't receive signals from the
/// terminal. .NET's <c>Process</c> supports neither.
/// </summary>
[UnsupportedOSPlatform("windows")]
internal sealed class Spawn : IDisposable
{
    // This is larger than the structs on all supported systems. The largest is glibc's, with 336 bytes.
    private const int StructSize = 1024;
    private const int WriteOnly = 1;

    private readonly nint _attributes = Zeroed();
    private readonly nint _actions = Zeroed();
    private readonly nint _signals = Zeroed();
    private readonly List<nint> _texts = [];
    private short _flags = Posix.SetSession;

    public Spawn()
    {
        Check(Posix.AttributesInit(_attributes));
        Check(Posix.ActionsInit(_actions));
    }

    /// <summary>Restores the default action of a signal. .NET ignores SIGPIPE, and if the program inherited that, <c>yes | head</c> would never exit.</summary>
    public Spawn WithDefault(int signal)
    {
        Check(Posix.NoSignals(_signals));
        Check(Posix.AddSignal(_signals, signal));
        Check(Posix.AttributesSetSignalDefaults(_attributes, _signals));
        _flags |= Posix.SetSignalDefaults;
        return this;
    }

    /// <summary>Blocks all signals for the program except SIGKILL.</summary>
    public Spawn WithAllSignalsBlocked()
    {
        Check(Posix.AllSignals(_signals));
        Check(Posix.AttributesSetSignalMask(_attributes, _signals));
        _flags |= Posix.SetSignalMask;
        return this;
    }

    /// <summary>Redirects the standard input of the program to the given handle, and discards its output.</summary>
    public Spawn WithInput(SafeHandle input)
    {
        Check(Posix.ActionsDuplicate(_actions, input, 0));
        Check(Posix.ActionsOpen(_actions, 1, "/dev/null", WriteOnly, 0));
        Check(Posix.ActionsOpen(_actions, 2, "/dev/null", WriteOnly, 0));
        return this;
    }

    /// <summary>Starts the program.</summary>
    /// <returns>The ID of the process and its group, an errno or 0, and a task for the exit code.</returns>
    public (int Pid, int Error, Task<int> Exited) Start(string path, List<byte[]> arguments, List<byte[]> environment)
    {
        Check(Posix.AttributesSetFlags(_attributes, _flags));
        var words = ToTexts(arguments);
        var variables = ToTexts(environment);
        return Children.Start(() =>
        {
            var error = Posix.Spawn(out var pid, path, _actions, _attributes, words, variables);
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
        foreach (var text in _texts)
            NativeMemory.Free((void*)text);
    }

    // Creates a C string array: each string is null-terminated, and the array ends with a null pointer.
    private unsafe nint[] ToTexts(List<byte[]> texts)
    {
        var pointers = new nint[texts.Count + 1];
        for (var index = 0; index < texts.Count; index++)
        {
            pointers[index] = (nint)NativeMemory.AllocZeroed((nuint)texts[index].Length + 1);
            _texts.Add(pointers[index]);
            Marshal.Copy(texts[index], 0, pointers[index], texts[index].Length);
        }

        return pointers;
    }

    private static unsafe nint Zeroed() => (nint)NativeMemory.AllocZeroed(StructSize);

    private static void Check(int error)
    {
        if (error != 0)
            throw new Win32Exception(error);
    }
}
