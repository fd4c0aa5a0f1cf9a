using System.Diagnostics;

namespace RedisLocking.TestSupport;

/// <summary>Describes a program to start. Call <see cref="RunAsync()"/> to run it to completion, or pass it to <see cref="ServerProcess"/>.</summary>
/// <param name="program">The name or path of the program.</param>
/// <param name="arguments">The arguments, which no shell interprets.</param>
public sealed class Command(string program, params IEnumerable<string> arguments)
{
    private readonly string[] _words = [program, .. arguments];

    /// <summary>Gets the working directory. The default is the current directory.</summary>
    public string? WorkingDirectory { get; init; }

    /// <summary>Gets the changes to the inherited environment variables. A null value removes a variable.</summary>
    public Dictionary<string, string?> Environment { get; } = [];

    /// <summary>Gets the text that <see cref="RunAsync()"/> writes to standard input. Like a terminal, the input remains open afterward.</summary>
    public string? Input { get; init; }

    /// <summary>Gets the time limit of <see cref="RunAsync()"/>. The default of 10 minutes allows for a build on a busy machine.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(10);

    /// <inheritdoc cref="RunAsync()"/>
    public static Task<CommandResult> RunAsync(string program, IEnumerable<string> arguments, IReadOnlyDictionary<string, string>? environment = null) =>
        new Command(program, arguments).SetVariables(environment ?? new Dictionary<string, string>()).RunAsync();

    /// <summary>Copies the variables to <see cref="Environment"/>, and returns this command.</summary>
    public Command SetVariables(IReadOnlyDictionary<string, string> variables)
    {
        foreach (var (name, value) in variables)
            Environment[name] = value;
        return this;
    }

    /// <summary>Runs the program and waits for it to exit. Any program other than <c>dotnet</c> requires the System tier.</summary>
    /// <exception cref="TimeoutException">The program didn't exit in time, so it was killed together with its child processes.</exception>
    public async Task<CommandResult> RunAsync()
    {
        if (_words[0] != "dotnet")
            RunningTest.RequireTier(TestTier.System, "starts a program");

        // Process.RunAndCaptureTextAsync can't write input, and doesn't kill the program's child processes after a timeout.
        using var process = Start(redirectInput: Input is not null, redirectOutput: true, redirectErrors: true);
        try
        {
            var reading = process.ReadAllTextAsync();
            if (Input is not null)
                await process.StandardInput.WriteAsync(Input);
            await Task.WhenAll(process.WaitForExitAsync(), reading).WaitAsync(Timeout);
            var (output, errors) = await reading;
            return new CommandResult(process.ExitCode, output, errors) { CommandLine = ToString() };
        }
        catch (TimeoutException timeout)
        {
            throw new TimeoutException($"'{this}' did not complete within {Timeout.TotalSeconds} s.", timeout);
        }
        finally
        {
            if (!process.HasExited)
                process.Kill(entireProcessTree: true);
        }
    }

    /// <summary>Returns the command line, for messages.</summary>
    public override string ToString() => string.Join(' ', _words);

    /// <summary>Starts the program, or a launcher that receives the command line as its last arguments.</summary>
    internal Process Start(
        bool redirectInput = false, bool redirectOutput = false, bool redirectErrors = false, string[]? launcher = null, bool killOnParentExit = false)
    {
        string[] words = [.. launcher ?? [], .. _words];
        var start = new ProcessStartInfo(words[0], words[1..])
        {
            WorkingDirectory = WorkingDirectory,
            RedirectStandardInput = redirectInput,
            RedirectStandardOutput = redirectOutput,
            RedirectStandardError = redirectErrors,
        };
        if (OperatingSystem.IsLinux())
            start.KillOnParentExit = killOnParentExit;
        foreach (var (name, value) in Environment)
        {
            if (value is null)
                start.Environment.Remove(name);
            else
                start.Environment[name] = value;
        }

        return Process.Start(start)!;
    }
}
