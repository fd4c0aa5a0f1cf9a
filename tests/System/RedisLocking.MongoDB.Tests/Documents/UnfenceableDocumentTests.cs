using MongoDB.Bson;
using MongoDB.Bson.Serialization.Attributes;
using MongoDB.Driver;
using RedisLocking.MongoDB.Tests.Servers;

namespace RedisLocking.MongoDB.Tests.Documents;

/// <summary>Verifies that filters and classes for which a fence would be harmful are rejected before anything is written.</summary>
public sealed class UnfenceableDocumentTests(MongoFixture mongo)
{
    private readonly IMongoDatabase _database = mongo.NewDatabase();

    [Theory]
    [InlineData("{}")]
    [InlineData("{ email: 'a' }")]
    [InlineData("{ _id: { $in: [1, 2] } }")]
    [InlineData("{ _id: /a/ }")]
    [InlineData("{ $or: [{ _id: 1 }, { _id: 2 }] }")]
    public async Task Filter_that_allows_multiple_documents_is_rejected(string filter) =>
        (await Should.ThrowAsync<ArgumentException>(() => UpsertAsync<BsonDocument>(filter))).Message.ShouldContain("_id");

    [Theory]
    [InlineData("{ _id: 1, open: true }")]
    [InlineData("{ _id: { $eq: 1 } }")]
    [InlineData("{ _id: { shop: 1, order: 2 } }")]
    [InlineData("{ $and: [{ open: true }, { _id: 'a' }] }")]
    public async Task Filter_that_specifies_a_single_ID_is_fenced(string filter)
    {
        await UpsertAsync<BsonDocument>(filter, token: 6);

        await UpsertAsync<BsonDocument>(filter, token: 5).ShouldThrowAsync<LockLostException>();
    }

    [Fact]
    public async Task Class_that_cannot_deserialize_the_fence_field_is_rejected()
    {
        (await Should.ThrowAsync<InvalidOperationException>(() => UpsertAsync<Strict>()))
            .Message.ShouldContain("as Strict. Apply [BsonIgnoreExtraElements] to that class");
        (await Should.ThrowAsync<InvalidOperationException>(() => UpsertAsync<LenientBase>())).Message.ShouldContain("as StrictChild");

        (await _database.GetCollection<BsonDocument>("documents").CountDocumentsAsync("{}")).ShouldBe(0);
    }

    [Fact]
    public async Task Class_with_a_member_for_the_fence_field_can_be_read()
    {
        await UpsertAsync<WithMember>(token: 5);
        await UpsertAsync<WithExtraElements>(token: 6);

        (await _database.GetCollection<WithMember>("documents").Find("{}").SingleAsync()).Fence.ShouldNotBeNull();
        (await _database.GetCollection<WithExtraElements>("documents").Find("{}").SingleAsync()).Rest.ShouldNotBeNull().Names.ShouldBe(["_fence"]);
    }

    private Task<UpdateResult> UpsertAsync<T>(string filter = "{ _id: 1 }", long token = 5) =>
        _database.GetCollection<T>("documents")
            .UpdateFencedAsync(new TestLease("a", token), filter, "{ $set: { Stock: 1 } }", new UpdateOptions { IsUpsert = true });

    private sealed record Strict(int Id, int Stock);

    [BsonIgnoreExtraElements, BsonKnownTypes(typeof(StrictChild))]
    private record LenientBase(int Id, int Stock);

    private sealed record StrictChild(int Id, int Stock) : LenientBase(Id, Stock);

    private sealed record WithMember(int Id, int Stock)
    {
        [BsonElement("_fence"), BsonIgnoreIfNull]
        public BsonDocument? Fence { get; set; }
    }

    private sealed record WithExtraElements(int Id, int Stock)
    {
        [BsonExtraElements]
        public BsonDocument? Rest { get; set; }
    }
}
