using System.Globalization;
using System.Runtime.InteropServices;
using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Containers;
using Microsoft.Extensions.Logging.Abstractions;
using Testcontainers.Redis;

namespace RedisLocking.TestSupport;

/// <summary>One run of a server image.</summary>
internal sealed partial class RedisContainer : IServerRun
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

    /// <summary>Runs a server whose port is mapped to the same one on the loopback address. That works with every Docker.</summary>
    public static Task<RedisContainer> StartAsync(string image, int port, string? directory, IEnumerable<string> arguments) => StartAsync(
        // Of two values for one setting, the server takes the last. But it enters each directory, so that of this machine is replaced.
        Server(image, [.. arguments.Select(argument => argument == directory ? "/data" : argument), "--bind", "0.0.0.0", "--protected-mode", "no"])
            .WithPortBinding(port, port)
            .WithCreateParameterModifier(parameters =>
            {
                foreach (var binding in parameters.HostConfig!.PortBindings.Values.SelectMany(bindings => bindings))
                    binding.HostIP = "127.0.0.1";
            }));

    /// <summary>
    /// Runs a server in the network of this machine, with a directory at the same path. Replicas, Sentinels and Cluster nodes then reach
    /// each other at the same addresses as without containers, and a restart finds its files.
    /// </summary>
    public static Task<RedisContainer> StartOnHostNetworkAsync(string image, string directory, IEnumerable<string> arguments) => StartAsync(
        Server(image, [.. arguments])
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

    // Valkey's images have a program of this name too. Without the image's own entry point, the server keeps the user that is set.
    // RedisServer waits for the first answer itself, because it knows the port and the password.
    private static RedisBuilder Server(string image, string[] arguments) => new RedisBuilder(image)
        .WithLogger(NullLogger.Instance).WithEntrypoint("redis-server").WithCommand(arguments).WithWaitStrategy(Wait.ForUnixContainer());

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
