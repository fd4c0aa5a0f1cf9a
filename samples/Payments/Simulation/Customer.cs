using System.Net;
using Payments.Charging;
using Payments.Orders;

namespace Payments.Simulation;

/// <summary>Sends the requests of one signed-in customer.</summary>
public sealed class Customer(HttpClient http, string name)
{
    /// <summary>Returns the ID of the order, or null if the product isn't in stock. A retry passes the key of its first request.</summary>
    public async Task<Guid?> TryOrderAsync(int productId, Guid? idempotencyKey = null)
    {
        using var request = CreateRequest(HttpMethod.Post, "orders", JsonContent.Create(new OrderRequest(productId)));
        request.Headers.Add("Idempotency-Key", $"{idempotencyKey ?? Guid.NewGuid()}");
        using var response = await http.SendAsync(request);
        if (response.StatusCode == HttpStatusCode.BadRequest)
            return null;

        var order = await ReadOrderAsync(response);
        return order.Id;
    }

    public async Task<Guid> OrderAsync(int productId) =>
        await TryOrderAsync(productId) ?? throw new InvalidOperationException($"Product {productId} is not in stock.");

    public async Task<HttpStatusCode> PayAsync(Guid orderId, string paymentMethod)
    {
        using var request = CreateRequest(HttpMethod.Post, $"orders/{orderId}/pay", JsonContent.Create(new PayRequest(paymentMethod)));
        using var response = await http.SendAsync(request);
        return response.StatusCode;
    }

    public async Task<OrderResponse> GetOrderAsync(Guid orderId)
    {
        using var request = CreateRequest(HttpMethod.Get, $"orders/{orderId}", content: null);
        using var response = await http.SendAsync(request);
        return await ReadOrderAsync(response);
    }

    private static async Task<OrderResponse> ReadOrderAsync(HttpResponseMessage response)
    {
        response.EnsureSuccessStatusCode();
        return (await response.Content.ReadFromJsonAsync<OrderResponse>())!;
    }

    private HttpRequestMessage CreateRequest(HttpMethod method, string path, HttpContent? content) =>
        new(method, path) { Content = content, Headers = { { SimulatedSignIn.Header, name } } };
}
