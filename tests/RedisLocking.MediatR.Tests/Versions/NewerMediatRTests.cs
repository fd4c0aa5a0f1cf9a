using System.Reflection;
using System.Runtime.Loader;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RedisLocking.MediatR.Tests.Versions;

/// <summary>
/// Tests that the same RedisLocking.MediatR.dll and the same handlers work with both the minimum MediatR version and a newer one, because users
/// choose their own version.
/// </summary>
/// <remarks>The tests run alone, because <c>AddRedisLocks</c> in any other test would also enable the adapter of their load context.</remarks>
[Tier.Unit]
[Collection(nameof(NewerMediatRTests))]
[CollectionDefinition(nameof(NewerMediatRTests), DisableParallelization = true)]
public sealed class NewerMediatRTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Locking_works_with_the_minimum_MediatR_version(bool isOutermost) =>
        (await VersionedScenario.RunAsync(isOutermost)).ShouldBe("MediatR 12; order:1 held; streamed count count; order:1 lost");

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Same_binary_works_with_a_newer_MediatR_version(bool isOutermost)
    {
        using var context = new NewerMediatR();

        var summary = await (Task<string>)context.Invoke(nameof(VersionedScenario.RunAsync), isOutermost)!;

        summary.ShouldBe("MediatR 15; order:1 held; streamed count count; order:1 lost");
    }

    [Fact]
    public async Task MediatR_in_a_load_context_created_after_AddRedisLocks_fails_the_startup_unless_it_calls_AddLocking()
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(() => StartWithPluginAsync(isOutermost: true));
        failure.Message.ShouldContain("separate AssemblyLoadContext");
        failure.Message.ShouldContain("AddLocking()");

        await StartWithPluginAsync(isOutermost: false);
    }

    private static async Task StartWithPluginAsync(bool isOutermost)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.AddRedisLocks();
        builder.Services.AddTestLocking().AddSingleton(TimeProvider.System);
        using var context = new NewerMediatR();
        context.Invoke(nameof(VersionedScenario.AddPlugin), builder.Services, isOutermost);
        using var host = builder.Build();
        await host.StartAsync();
    }

    /// <summary>Reloads the assemblies that depend on MediatR against the newer version, and shares all other assemblies with the tests.</summary>
    private sealed class NewerMediatR() : AssemblyLoadContext("newer MediatR", isCollectible: true), IDisposable
    {
        private static readonly string NewerAssemblyPath = typeof(NewerMediatRTests).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
            .Single(metadata => metadata.Key == nameof(NewerMediatR)).Value!;

        public object? Invoke(string method, params object[] arguments)
        {
            var scenario = LoadFromAssemblyPath(typeof(VersionedScenario).Assembly.Location).GetType(typeof(VersionedScenario).FullName!)!;
            return scenario.GetMethod(method)!.Invoke(null, arguments);
        }

        public void Dispose() => Unload();

        protected override Assembly? Load(AssemblyName assemblyName) => assemblyName.Name switch
        {
            "MediatR" => LoadFromAssemblyPath(Path.GetFullPath(NewerAssemblyPath)),
            "RedisLocking.MediatR" => LoadFromAssemblyPath(typeof(LockingBehavior<,>).Assembly.Location),
            _ => null,
        };
    }
}
