using System.Diagnostics;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Text;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Driving;

/// <summary>Runs redislock as a child process that can't outlive the test process.</summary>
internal sealed class Redislock : IAsyncDisposable
{
    // Linux signal numbers.
    public const int SigHup = 1;
    public const int SigInt = 2;
    public const int SigQuit = 3;
    public const int SigUsr1 = 10;
    public const int SigUsr2 = 12;
    public const int SigTerm = 15;
    public const int SigCont = 18;

    /// <summary>
    /// Runs a program as PID 1 of a new namespace, as in a container. This requires root. The namespace is destroyed when the launcher exits.
    /// </summary>
    private static readonly string[] PidNamespaceCommand = ["unshare", "--pid", "--fork", "--mount-proc", "--kill-child"];

    /// <summary>The command that starts redislock: the .NET tool, or the file in <c>REDISLOCK_UNDER_TEST</c>.</summary>
    public static readonly IReadOnlyList<string> Command = GetCommand();

    private readonly ServerProcess _process;
    private readonly Task<string> _readingError;
    private readonly StringBuilder _consumedOutput = new();
    private readonly StringBuilder _errorText = new();

    private Redislock(ServerProcess process)
    {
        _process = process;
        _readingError = ReadErrorAsync();
    }

    public int Id => _process.Id;

    public bool HasExited => _process.HasExited;

    /// <summary>Starts redislock against a Redis server.</summary>
    public static Redislock Start(RedisServer server, params IEnumerable<string> arguments) => Start(server.ConnectionString, arguments);

    /// <inheritdoc cref="Start(RedisServer, IEnumerable{string})"/>
    public static Redislock Start(string redis, params IEnumerable<string> arguments) => StartWith(new() { ["REDISLOCK_REDIS"] = redis }, arguments);

    /// <summary>Starts redislock as PID 1. <see cref="Id"/> identifies its parent outside the namespace.</summary>
    public static Redislock StartAsPid1(RedisServer server, params IEnumerable<string> arguments) =>
        StartCore([.. PidNamespaceCommand, .. Command, .. arguments], new() { ["REDISLOCK_REDIS"] = server.ConnectionString });

    /// <summary>Starts redislock with additional environment variables. A null value removes a variable.</summary>
    public static Redislock StartWith(Dictionary<string, string?> environment, params IEnumerable<string> arguments) =>
        StartCore([.. Command, .. arguments], environment);

    private static Redislock StartCore(string[] words, Dictionary<string, string?> environment)
    {
        var command = new Command(words[0], words[1..]);
        var inheritedNames = Environment.GetEnvironmentVariables().Keys.Cast<string>();
        foreach (var name in inheritedNames.Where(name => name.StartsWith("REDISLOCK_", StringComparison.Ordinal)))
            command.Environment[name] = null;

        // Many processes can start concurrently, so use a long timeout. Tests of the timeout override it.
        command.Environment["REDISLOCK_TIMEOUT"] = "30s";
        foreach (var (name, value) in environment)
            command.Environment[name] = value;
        return new Redislock(ServerProcess.StartInteractive(command, redirectErrors: true));
    }

    /// <summary>Runs redislock and waits for it to exit.</summary>
    public static async Task<Result> RunAsync(RedisServer server, params IEnumerable<string> arguments)
    {
        await using var run = Start(server, arguments);
        return await run.WaitForExitAsync();
    }

    /// <summary>Returns the next line of standard output.</summary>
    public async Task<string> NextLineAsync()
    {
        var line = await _process.StandardOutput.ReadLineAsync().WithTestTimeout();
        if (line is null)
        {
            var result = await WaitForExitAsync();
            throw new InvalidOperationException($"redislock exited with code {result.ExitCode}. Standard error: {result.Error}");
        }
        _consumedOutput.AppendLine(line);
        return line;
    }

    /// <summary>Waits until standard error contains the text.</summary>
    public Task WaitForErrorAsync(string text) => Eventually.BecomesTrueAsync(
        () =>
        {
            lock (_errorText)
                return _errorText.ToString().Contains(text, StringComparison.Ordinal);
        },
        $"redislock wrote '{text}'");

    public async Task WriteAsync(string text)
    {
        await _process.StandardInput.WriteAsync(text);
        await _process.StandardInput.FlushAsync();
    }

    public void CloseInput() => _process.StandardInput.Close();

    public void Signal(int signal) => Signal(Id, signal);

    public static void Signal(int processId, int signal)
    {
        using var process = Process.GetProcessById(processId);
        process.Signal((PosixSignal)signal).ShouldBeTrue();
    }

    public void KillImmediately() => _process.Kill();

    /// <summary>Waits for the process to exit. The default timeout is one minute.</summary>
    public async Task<Result> WaitForExitAsync(TimeSpan? timeout = null)
    {
        var output = _process.StandardOutput.ReadToEndAsync();
        await _process.WaitForExitAsync(timeout ?? TimeSpan.FromMinutes(1));
        var remainingOutput = await output.WithTestTimeout();
        var error = await _readingError.WithTestTimeout();
        return new Result(_process.ExitCode, _consumedOutput + remainingOutput, error);
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private static string[] GetCommand()
    {
        var overridePath = Environment.GetEnvironmentVariable("REDISLOCK_UNDER_TEST");
        if (!string.IsNullOrEmpty(overridePath))
            return [Path.GetFullPath(overridePath)];

        var toolMetadata = typeof(Redislock).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(metadata => metadata.Key == "Tool");
        return ["dotnet", toolMetadata.Value!];
    }

    private async Task<string> ReadErrorAsync()
    {
        var buffer = new char[4096];
        while (true)
        {
            var count = await _process.StandardError.ReadAsync(buffer);
            if (count == 0)
                break;

            lock (_errorText)
                _errorText.Append(buffer, 0, count);
        }

        return _errorText.ToString();
    }

    /// <summary>Represents the exit code and output of a run.</summary>
    internal sealed record Result(int ExitCode, string Output, string Error);
}
