using System.Reflection;
using System.Runtime.Loader;

namespace RedisLocking.MediatR.Tests.Versions;

/// <summary>
/// Tests that the same RedisLocking.MediatR.dll and the same handlers work with both the minimum MediatR version and a newer one, because users
/// choose their own version.
/// </summary>
[Tier.Unit]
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
    public async Task Same_binary_works_with_a_newer_MediatR_version(bool isOutermost) =>
        (await RunAsync(new NewerMediatR(), isOutermost)).ShouldBe("MediatR 15; order:1 held; streamed count count; order:1 lost");

    private static Task<string> RunAsync(AssemblyLoadContext context, bool isOutermost)
    {
        var scenario = context.LoadFromAssemblyPath(typeof(VersionedScenario).Assembly.Location).GetType(typeof(VersionedScenario).FullName!)!;
        return (Task<string>)scenario.GetMethod(nameof(VersionedScenario.RunAsync))!.Invoke(null, [isOutermost])!;
    }

    /// <summary>Reloads the assemblies that depend on MediatR against the newer version, and shares all other assemblies with the tests.</summary>
    private sealed class NewerMediatR() : AssemblyLoadContext("newer MediatR")
    {
        private static readonly string NewerAssemblyPath = typeof(NewerMediatRTests).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
            .Single(metadata => metadata.Key == nameof(NewerMediatR)).Value!;

        protected override Assembly? Load(AssemblyName assemblyName) => assemblyName.Name switch
        {
            "MediatR" => LoadFromAssemblyPath(Path.GetFullPath(NewerAssemblyPath)),
            "RedisLocking.MediatR" => LoadFromAssemblyPath(typeof(LockingBehavior<,>).Assembly.Location),
            _ => null,
        };
    }
}
