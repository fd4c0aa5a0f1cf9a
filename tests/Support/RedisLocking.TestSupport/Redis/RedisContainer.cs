using System.Globalization;
using System.Runtime.InteropServices;
using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Containers;
using Microsoft.Extensions.Logging.Abstractions;
using Testcontainers.Redis;

namespace RedisLocking.TestSupport;

/// <summary>Represents a server that runs in a container.</summary>
internal sealed partial class RedisContainer : IRunningServer
{
    private readonly IContainer _container;
    private readonly Task<long> _exit;

    private RedisContainer(IContainer container)
    {
        _container = container;
        _exit = container.GetExitCodeAsync();
    }

    // The server is the first process of its container.
    public int Id => 1;

    public bool HasExited => _exit.IsCompleted;

    public string Log
    {
        get
        {
            var (output, errors) = _container.GetLogsAsync(timestampsEnabled: false).GetAwaiter().GetResult();
            return output + errors;
        }
    }

    /// <summary>Starts a server and maps its port to the same loopback port on the host. This works with any Docker installation.</summary>
    public static Task<RedisContainer> StartAsync(string image, int port, string? directory, IEnumerable<string> arguments) => StartAsync(
        // If a setting is repeated, the server uses the last value. However, it changes to every specified directory, so the host path must be replaced.
        CreateBuilder(image, [.. arguments.Select(argument => argument == directory ? "/data" : argument), "--bind", "0.0.0.0", "--protected-mode", "no"])
            .WithPortBinding(port, port)
            .WithCreateParameterModifier(parameters =>
            {
                foreach (var binding in parameters.HostConfig!.PortBindings.Values.SelectMany(bindings => bindings))
                    binding.HostIP = "127.0.0.1";
            }));

    /// <summary>
    /// Starts a server on the host network and mounts a directory at the same path. Replicas, Sentinels, and cluster nodes then use the same
    /// addresses as without containers, and files survive a restart.
    /// </summary>
    public static Task<RedisContainer> StartOnHostNetworkAsync(string image, string directory, IEnumerable<string> arguments) => StartAsync(
        CreateBuilder(image, [.. arguments])
            .WithBindMount(directory, directory)
            .WithCreateParameterModifier(parameters =>
            {
                parameters.HostConfig!.NetworkMode = "host";
                parameters.HostConfig.PortBindings.Clear();
                // The tests delete the server's files, so these must belong to the user who runs the tests.
                parameters.User = GetUserId().ToString(CultureInfo.InvariantCulture);
            }));

    public void Pause() => _container.PauseAsync().GetAwaiter().GetResult();

    public void Resume() => _container.UnpauseAsync().GetAwaiter().GetResult();

    public ValueTask DisposeAsync() => _container.DisposeAsync();

    // Valkey images also contain redis-server. Bypassing the image's entry point preserves the configured user. RedisServer waits for the first
    // reply, because it has the port and the password.
    private static RedisBuilder CreateBuilder(string image, string[] arguments) => new RedisBuilder(image)
        .WithLogger(NullLogger.Instance)
        .WithEntrypoint("redis-server")
        .WithCommand(arguments)
        .WithWaitStrategy(Wait.ForUnixContainer());

    private static async Task<RedisContainer> StartAsync(RedisBuilder builder)
    {
        var container = builder.Build();
        try
        {
            await container.StartAsync();
            return new RedisContainer(container);
        }
        catch
        {
            await container.DisposeAsync();
            throw;
        }
    }

    [LibraryImport("libc", EntryPoint = "geteuid")]
    private static partial uint GetUserId();
}
