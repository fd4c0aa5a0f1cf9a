using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace RedisLocking.Cli.Processes;

/// <summary>
/// Starts a program in its own session, which is also its own process group. A signal then reaches the whole group, and signals of the
/// terminal do not. .NET's <c>Process</c> offers neither.
/// </summary>
[UnsupportedOSPlatform("windows")]
internal sealed class Spawn : IDisposable
{
    // Larger than the structs of all these systems (the largest is glibc's, with 336 bytes).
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

    /// <summary>Resets a signal for the program. .NET ignores SIGPIPE, and the program would inherit this: <c>yes | head</c> would not end.</summary>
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

    /// <summary>Lets the program read from this handle, and discards its output.</summary>
    public Spawn WithInput(SafeHandle input)
    {
        Check(Posix.ActionsDuplicate(_actions, input, 0));
        Check(Posix.ActionsOpen(_actions, 1, "/dev/null", WriteOnly, 0));
        Check(Posix.ActionsOpen(_actions, 2, "/dev/null", WriteOnly, 0));
        return this;
    }

    /// <summary>Starts the program.</summary>
    /// <returns>The id of the process and its group, 0, and its exit code. Or an errno.</returns>
    public (int Pid, int Error, Task<int> Exited) Start(string path, List<byte[]> arguments, List<byte[]> environment)
    {
        Check(Posix.AttributesSetFlags(_attributes, _flags));
        var (words, variables) = (ToTexts(arguments), ToTexts(environment));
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

    // As C wants them: each text ends with a zero, and the list with a null pointer.
    private unsafe nint[] ToTexts(List<byte[]> texts)
    {
        var pointers = new nint[texts.Count + 1];
        for (var index = 0; index < texts.Count; index++)
        {
            _texts.Add(pointers[index] = (nint)NativeMemory.AllocZeroed((nuint)texts[index].Length + 1));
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
