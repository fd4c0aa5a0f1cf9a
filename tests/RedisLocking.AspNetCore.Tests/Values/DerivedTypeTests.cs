using System.Text.Json.Serialization;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;

namespace RedisLocking.AspNetCore.Tests.Values;

/// <summary>Verifies the locks of a body whose derived types declare a property with the same name.</summary>
[Tier.Unit]
public sealed class DerivedTypeTests
{
    [Theory]
    [InlineData("seat", "(Int32, Int32[])")]
    [InlineData("names", "(String[], String)")]
    [InlineData("ticket", "(Int32, Ticket)")]
    [InlineData("lines.id", "(Guest, Guest[])")]
    public async Task Property_that_is_a_single_value_in_only_some_types_fails_at_startup(string path, string expectedTypes)
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(() => UnionTests.StartAsync<Booking>($"{{body:{path}}}"));

        failure.Message.ShouldContain($"{{body:{path}}}, whose path leads to different types {expectedTypes}");
    }

    [Theory]
    [InlineData("row", """{"$type":"Alone","row":"07"}""", "7")]
    [InlineData("row", """{"$type":"Group","row":"04000000000"}""", "4000000000")]
    [InlineData("code", """{"$type":"Alone","code":"07"}""", "7")]
    [InlineData("code", """{"$type":"Group","code":"07"}""", "07")]
    [InlineData("meals", """{"$type":"Alone","meals":["07"]}""", "7")]
    [InlineData("meals", """{"$type":"Group","meals":["07"]}""", "7")]
    [InlineData("payer.id", """{"$type":"Alone","payer":{"id":"07"}}""", "7")]
    [InlineData("payer.id", """{"$type":"Group","payer":{"id":"07"}}""", "7")]
    [InlineData("payer.taxId", """{"$type":"Group","payer":{"taxId":"07"}}""", "7")]
    public async Task Property_with_different_types_is_locked_as_the_handler_receives_it(string path, string json, string expected)
    {
        await using var app = await UnionTests.StartAsync<Booking>($"{{body:{path}}}");
        await app.Http.PostJsonAsync("minimal", json).ReadTextAsync();
        await using var otherHolder = await app.Locks.Mutex(expected).TryAcquireAsync();

        (await app.Http.PostJsonAsync("minimal", json).GetStatusAsync()).ShouldBe(409);
        (await app.Http.PostJsonAsync("controller", json).GetStatusAsync()).ShouldBe(409);
    }

    [JsonPolymorphic(InferClosedTypePolymorphism = true)]
    public closed record Booking;

    public sealed record Alone(int Seat, string[] Names, int Ticket, Guest Lines, int Row, int Code, int[] Meals, Guest Payer) : Booking;

    public sealed record Group(int[] Seat, string Names, Ticket Ticket, Guest[] Lines, long Row, string Code, List<long> Meals, Company Payer) : Booking;

    public sealed record Ticket(int Number, string Class);

    public sealed record Guest(int Id, string Name);

    public sealed record Company(int Id, int TaxId);
}
