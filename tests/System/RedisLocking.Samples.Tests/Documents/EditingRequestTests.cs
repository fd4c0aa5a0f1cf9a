using System.Net;
using DocumentEditor.Documents;
using NSubstitute;
using NSubstitute.ExceptionExtensions;

namespace RedisLocking.Samples.Tests.Documents;

/// <summary>Tests invalid editing requests and store failures.</summary>
public sealed class EditingRequestTests : IAsyncLifetime
{
    private readonly EditorApi _api = new();
    private string _handle = "";

    public async ValueTask InitializeAsync() => _handle = await _api.EditAsync("ann", 1);

    public ValueTask DisposeAsync() => _api.DisposeAsync();

    [Fact]
    public async Task Truncated_altered_or_missing_handle_returns_400()
    {
        foreach (var handle in new[] { _handle[..^1], $"{_handle}A", "AQAB", "no handle", "", null })
        {
            (await _api.GetStatusAsync("ann", HttpMethod.Post, "documents/1/heartbeat", new { handle })).ShouldBe(HttpStatusCode.BadRequest);
            (await _api.GetStatusAsync("ann", HttpMethod.Put, "documents/1", new { handle, text = "forged" })).ShouldBe(HttpStatusCode.BadRequest);
            (await _api.GetStatusAsync("ann", HttpMethod.Post, "documents/1/cancel", new { handle })).ShouldBe(HttpStatusCode.BadRequest);
        }

        // The valid handle still works.
        (await _api.GetStatusAsync("ann", HttpMethod.Post, "documents/1/heartbeat", new { handle = _handle })).ShouldBe(HttpStatusCode.NoContent);
    }

    [Fact]
    public async Task Handle_for_another_document_or_user_returns_400()
    {
        (await _api.GetStatusAsync("ann", HttpMethod.Put, "documents/2", new { handle = _handle, text = "of 1" })).ShouldBe(HttpStatusCode.BadRequest);
        (await _api.GetStatusAsync("bob", HttpMethod.Put, "documents/1", new { handle = _handle, text = "of Bob" })).ShouldBe(HttpStatusCode.BadRequest);
        (await _api.GetStatusAsync("bob", HttpMethod.Post, "documents/1/cancel", new { handle = _handle })).ShouldBe(HttpStatusCode.BadRequest);
    }

    [Fact]
    public async Task Invalid_text_returns_400_and_the_edit_continues()
    {
        foreach (var text in new[] { null, "a\0b", new string('x', 100_001) })
            (await _api.GetStatusAsync("ann", HttpMethod.Put, "documents/1", new { handle = _handle, text })).ShouldBe(HttpStatusCode.BadRequest);

        (await _api.GetStatusAsync("ann", HttpMethod.Put, "documents/1", new { handle = _handle, text = "some text" })).ShouldBe(HttpStatusCode.NoContent);
    }

    [Fact]
    public async Task Editing_requires_sign_in_and_takeover_requires_an_administrator()
    {
        (await _api.GetStatusAsync(user: null, HttpMethod.Post, "documents/2/edit")).ShouldBe(HttpStatusCode.Unauthorized);
        (await _api.GetStatusAsync("bob", HttpMethod.Post, "documents/1/take-over")).ShouldBe(HttpStatusCode.Forbidden);
        (await _api.GetStatusAsync("admin", HttpMethod.Post, "documents/1/take-over")).ShouldBe(HttpStatusCode.OK);
        (await _api.GetStatusAsync("ann", HttpMethod.Put, "documents/1", new { handle = _handle, text = "too late" })).ShouldBe(HttpStatusCode.Gone);
    }

    [Fact]
    public async Task Editing_a_missing_document_returns_404_and_leaves_it_unlocked()
    {
        (await _api.GetStatusAsync("ann", HttpMethod.Post, "documents/99/edit")).ShouldBe(HttpStatusCode.NotFound);

        // Bob would get 409 if the first request had left the lock held.
        (await _api.GetStatusAsync("bob", HttpMethod.Post, "documents/99/edit")).ShouldBe(HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task Save_returns_410_when_the_store_rejects_its_token()
    {
        var documents = Substitute.For<IDocumentStore>();
        documents.OpenAsync(1, Arg.Any<ILockLease>()).Returns(Document.Examples[0]);
        documents.SaveAsync(1, Arg.Any<string>(), "ann", Arg.Any<ILockLease>()).ThrowsAsync(new LockLostException("document:1", "rejected"));
        await using var api = new EditorApi(documents);
        var handle = await api.EditAsync("ann", 1);

        (await api.GetStatusAsync("ann", HttpMethod.Put, "documents/1", new { handle, text = "too late" })).ShouldBe(HttpStatusCode.Gone);
    }

    [Fact]
    public async Task Save_returns_503_and_keeps_the_lock_when_the_database_is_unavailable()
    {
        var documents = Substitute.For<IDocumentStore>();
        documents.OpenAsync(1, Arg.Any<ILockLease>()).Returns(Document.Examples[0]);
        documents.SaveAsync(1, Arg.Any<string>(), "ann", Arg.Any<ILockLease>()).Returns(_ => throw new TimeoutException(), _ => Task.CompletedTask);
        await using var api = new EditorApi(documents);
        var handle = await api.EditAsync("ann", 1);

        (await api.GetStatusAsync("ann", HttpMethod.Put, "documents/1", new { handle, text = "some text" })).ShouldBe(HttpStatusCode.ServiceUnavailable);
        (await api.GetStatusAsync("bob", HttpMethod.Post, "documents/1/edit")).ShouldBe(HttpStatusCode.Conflict);
        (await api.GetStatusAsync("ann", HttpMethod.Put, "documents/1", new { handle, text = "some text" })).ShouldBe(HttpStatusCode.NoContent);
        (await api.GetStatusAsync("ann", HttpMethod.Post, "documents/1/cancel", new { handle })).ShouldBe(HttpStatusCode.NoContent);
        (await api.GetStatusAsync("bob", HttpMethod.Post, "documents/1/edit")).ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task Takeover_leaves_the_current_edit_valid_when_the_database_is_unavailable()
    {
        var documents = Substitute.For<IDocumentStore>();
        documents.OpenAsync(1, Arg.Any<ILockLease>()).Returns(Document.Examples[0]);
        await using var api = new EditorApi(documents);
        var handle = await api.EditAsync("ann", 1);
        documents.FindAsync(1).ThrowsAsync(new TimeoutException());
        documents.EvictAsync(Arg.Any<ForcedRelease>()).ThrowsAsync(new TimeoutException());

        (await api.GetStatusAsync("admin", HttpMethod.Post, "documents/1/take-over")).ShouldBe(HttpStatusCode.ServiceUnavailable);

        (await api.GetStatusAsync("ann", HttpMethod.Post, "documents/1/heartbeat", new { handle })).ShouldBe(HttpStatusCode.NoContent);
    }
}
