using System.Buffers.Text;
using System.Net;
using System.Text;
using RedisLocking.Server.Tests.Hosting;

namespace RedisLocking.Server.Tests.ApiKeys;

[Tier.Unit]
public sealed class LockCursorTests
{
    [Fact]
    public async Task Prefixed_key_pages_through_in_memory_locks_without_receiving_other_names_in_cursors()
    {
        await using var service = await TestService.StartAsync(PrefixedKeys.Settings);
        using var unrestricted = service.Http.WithApiKey(PrefixedKeys.Unrestricted);
        using var restricted = service.Http.WithApiKey(PrefixedKeys.Restricted);
        foreach (var name in new[] { "billing:1", "order:1", "order:2" })
            await unrestricted.PostAsync($"/v1/locks/{name}", new { ttl = "10m" });

        var firstPage = await restricted.GetAsync("/v1/locks?size=1");
        var cursor = firstPage["next"];
        var secondPage = await restricted.GetAsync($"/v1/locks?cursor={cursor}");

        var decodedCursor = Encoding.Latin1.GetString(Base64Url.DecodeFromChars(cursor.Split('.')[^1]));
        decodedCursor.ShouldNotContain("billing");
        secondPage.Json.GetProperty("locks").EnumerateArray().Select(info => info.GetProperty("name").GetString()).ShouldBe(["order:1", "order:2"]);
        (await restricted.GetAsync("/v1/locks?cursor=invalid")).Status.ShouldBe(HttpStatusCode.BadRequest);
    }
}
