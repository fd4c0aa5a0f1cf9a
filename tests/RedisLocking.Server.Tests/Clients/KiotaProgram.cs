// This file isn't part of the test assembly. GeneratedClientTests compiles it together with the client that Kiota generates.
#region client-kiota
using Locks;
using Locks.Models;
using Microsoft.Kiota.Abstractions.Authentication;
using Microsoft.Kiota.Bundle;

var baseUrl = Environment.GetEnvironmentVariable("LOCKS_URL") ?? "http://localhost:8080";
var http = new DefaultRequestAdapter(new AnonymousAuthenticationProvider()) { BaseUrl = baseUrl };
var locks = new LockClient(http);

var acquired = await locks.V1.Locks["order/42"].PostAsync(new AcquireRequest { Ttl = "1m", Owner = "job-7" });
var renewed = await locks.V1.Leases[acquired!.Lease!].PutAsync();
Console.WriteLine($"token {acquired.Token} expires in {renewed!.ExpiresIn}");
await locks.V1.Leases[acquired.Lease!].DeleteAsync();
#endregion
