using System.Security.Claims;
using DocumentEditor.Documents;
using DocumentEditor.SignIn;
using Microsoft.Extensions.Options;
using RedisLocking;

namespace DocumentEditor.Editing;

/// <summary>Maps the editing endpoints. An edit is a detached lease on the document's lock, so any instance can find it by its handle.</summary>
public static class EditingEndpoints
{
    private const int HeartbeatsPerTtl = 3;

    public static void MapEditing(this IEndpointRouteBuilder endpoints)
    {
        var document = endpoints.MapGroup("/api/documents/{id:int}").RequireAuthorization();
        document.MapPost("/edit", EditAsync);
        document.MapPost("/heartbeat", HeartbeatAsync);
        document.MapPut("", SaveAsync);
        document.MapPost("/cancel", CancelAsync);
        document.MapPost("/take-over", TakeOverAsync).RequireAuthorization(policy => policy.RequireRole(Roles.Administrator));
    }

    private static async Task<IResult> EditAsync(
        int id, ClaimsPrincipal user, ILockProvider locks, IDocumentStore documents, EditorView editors, IOptions<EditorOptions> options, CancellationToken ct)
    {
        var mutex = locks.Mutex(DocumentLock.Name(id), new LeaseOptions { Owner = user.Identity?.Name });
        await using var lease = await mutex.TryAcquireAsync(ct);
        if (lease is null)
        {
            var editor = await editors.FindAsync(id, ct);
            if (editor is not null && editor.Name == user.Identity?.Name)
                return Problems.LockedBySameUser();
            return Problems.LockedByAnotherUser(editor?.Name);
        }

        var document = await documents.OpenAsync(id, lease);
        if (document is null)
            return Results.NotFound();

        var ttl = options.Value.Ttl;
        var handle = await lease.DetachAsync(ttl, ct);
        return Results.Ok(new EditStarted(handle, document.Text, (int)(ttl / HeartbeatsPerTtl).TotalMilliseconds));
    }

    private static async Task<IResult> HeartbeatAsync(int id, EditRequest request, ClaimsPrincipal user, ILockProvider locks, CancellationToken ct)
    {
        if (locks.FindEdit(request.Handle, id, user.Identity?.Name) is not { } edit)
            return Problems.NotYourEdit();

        var renewed = await edit.RenewAsync(ct);
        return renewed ? Results.NoContent() : Problems.EditLost();
    }

    private static async Task<IResult> SaveAsync(int id, SaveRequest request, ClaimsPrincipal user, ILockProvider locks, IDocumentStore documents)
    {
        if (locks.FindEdit(request.Handle, id, user.Identity?.Name) is not { } edit)
            return Problems.NotYourEdit();
        if (!Document.IsValidText(request.Text))
            return Problems.InvalidText();

        // HoldAsync throws LockLostException if the lease is no longer valid. The request's cancellation token isn't passed, so a client that
        // disconnects doesn't interrupt the save.
        await using var lease = await edit.HoldAsync();
        try
        {
            await documents.SaveAsync(id, request.Text!, edit.Owner!, lease);
        }
        catch (Exception failure) when (failure is not LockLostException)
        {
            await TryDetachAsync(lease); // The save failed. Keep the lock so that the editor can retry.
            throw;
        }

        await TryDetachAsync(lease);
        return Results.NoContent();
    }

    private static async Task TryDetachAsync(ILockLease lease)
    {
        try
        {
            await lease.DetachAsync();
        }
        catch (LockException)
        {
            // The response reports the result of the save. If the lease was lost, the next heartbeat detects it.
        }
    }

    private static async Task<IResult> CancelAsync(int id, EditRequest request, ClaimsPrincipal user, ILockProvider locks, CancellationToken ct)
    {
        if (locks.FindEdit(request.Handle, id, user.Identity?.Name) is not { } edit)
            return Problems.NotYourEdit();

        await edit.ReleaseAsync(ct); // The response is the same if the lease has already expired.
        return Results.NoContent();
    }

    private static async Task<IResult> TakeOverAsync(
        int id, ClaimsPrincipal user, ILockProvider locks, ILockAdministration administration, IDocumentStore documents, EditorView editors,
        IOptions<EditorOptions> options, CancellationToken ct)
    {
        // Read the document first, so that the current edit isn't lost if the database is unavailable.
        var document = await documents.FindAsync(id);
        if (document is null)
            return Results.NotFound();

        var forced = await administration.ForceReleaseAsync(DocumentLock.Name(id), ct);
        if (forced is not null)
            await documents.EvictAsync(forced);
        return await EditAsync(id, user, locks, documents, editors, options, ct);
    }
}
