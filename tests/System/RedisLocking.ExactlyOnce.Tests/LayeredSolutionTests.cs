using System.Net;
using RedisLocking.ExactlyOnce.Shop;
using RedisLocking.ExactlyOnce.Tests.Sites;

namespace RedisLocking.ExactlyOnce.Tests;

/// <summary>Tests a solution that registers everything in its Infrastructure project, and whose command has the non-generic <c>[Fenced]</c>.</summary>
public sealed class LayeredSolutionTests(LayeredSite site) : IClassFixture<LayeredSite>
{
    [Theory]
    [InlineData(StopPoint.AfterLock)]
    [InlineData(StopPoint.AfterRead)]
    public async Task Paused_holder_in_a_layered_solution_stores_nothing(StopPoint point)
    {
        var outcome = await new Crash(point, Fault.Stopped, Follower.Competitor).RunAsync(site, "/users");

        outcome.Users.ShouldHaveSingleItem().StoredByProcess.ShouldBe(site.Survivor.Process.Id);
        outcome.Late.ShouldNotBeNull().Status.ShouldBe(HttpStatusCode.ServiceUnavailable);

        // The handler saves twice, so it would log the warning about a second commit if [Fenced] had no effect.
        site.Survivor.Process.Log.ShouldNotContain("[109]");
    }

    [Fact]
    public void Application_project_references_only_MediatR_and_the_abstractions() =>
        typeof(LayeredShop.Application.RegisterUser).Assembly.GetReferencedAssemblies()
            .Select(reference => reference.Name!)
            .Where(name => !name.StartsWith("System.", StringComparison.Ordinal))
            .ShouldBe(["MediatR", "MediatR.Contracts", "RedisLocking.Abstractions"], ignoreOrder: true);
}
